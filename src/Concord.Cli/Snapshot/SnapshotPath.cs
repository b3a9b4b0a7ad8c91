using System.CommandLine;
using Concord.Backups;

namespace Concord.Cli.Snapshot;

/// <summary>The file of a backup: its directory and its name there.</summary>
internal readonly record struct SnapshotPath(string Directory, string Name)
{
    public static Argument<string> Argument(string description) => new("FILE") { Description = description };

    public static SnapshotPath Of(string text)
    {
        if (BackupFolder.IsUrl(text))
        {
            throw new CommandException(
                ExitCode.Usage,
                "This command writes only local files.",
                "Name a file. Servers write to S3 with --backup-to."
            );
        }

        var full = Path.GetFullPath(text);
        return Path.GetFileName(full) is { Length: > 0 } name && !System.IO.Directory.Exists(full)
            ? new(Path.GetDirectoryName(full)!, name)
            : throw new CommandException(ExitCode.Usage, $"'{text}' is a directory.", "Name a file.");
    }
}
