using Concord.Backups;
using Concord.Storage;

namespace Concord.Server.CommandLine;

/// <summary>
/// Paths in a configuration file are relative to its folder, so the folder can be copied to another host. The hint of
/// a flag says whether its value has paths.
/// </summary>
internal static class RelativePaths
{
    public static string Resolve(ServerFlag flag, string text, string folder)
    {
        return flag.Hint switch
        {
            "FILE" or "DIRECTORY" or "TARGET" or "BACKUP" => Full(text),
            "[HOST=]DIR,…" => Items(item =>
                item.Split('=', 2) is [var host, var path] ? $"{host}={Full(path)}" : Full(item)
            ),
            _ when flag.Name == "auth-token" => Items(item =>
                item.Split('=', 2) is [("priv-key" or "pub-key") and var key, var path] ? $"{key}={Full(path)}" : item
            ),
            _ => text,
        };

        string Items(Func<string, string> resolve) =>
            string.Join(',', text.Split(',', StringSplitOptions.TrimEntries).Select(resolve));

        string Full(string path) =>
            string.IsNullOrWhiteSpace(path) || BackupFolder.IsUrl(path) ? path : Path.Combine(folder, path);
    }

    /// <summary>
    /// A file written for etcd may mean paths relative to the working directory. A file that is not found is
    /// reported as missing, but a directory would be created empty.
    /// </summary>
    /// <returns>The problem with its remedy, or null.</returns>
    public static string? FindLeftBehind(ServerFlag flag, string text, string folder, string workingDirectory)
    {
        Predicate<string>? isUsed = flag.Name switch
        {
            "data-dir" => HasMember,
            "backup-to" => HasBackups,
            _ => null,
        };
        var (earlier, now) = (Resolve(flag, text, workingDirectory), Resolve(flag, text, folder));
        return isUsed is not null && isUsed(earlier) && !isUsed(now)
            ? $"'{text}' is relative to this file, so it means '{now}', but the data is in '{earlier}'; "
                + "write that absolute path, or move the directory. "
                + "If it is another server's, start in another directory"
            : null;
    }

    private static bool HasMember(string directory) =>
        File.Exists(Path.Combine(directory, MemberFile.Path)) || Directory.Exists(Path.Combine(directory, "member"));

    private static bool HasBackups(string directory) =>
        Directory.Exists(directory)
        && Directory
            .EnumerateFiles(directory, "*", new EnumerationOptions { IgnoreInaccessible = true })
            .Any(static file => BackupName.Parse(Path.GetFileName(file)) is not null);
}
