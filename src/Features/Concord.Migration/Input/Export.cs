using System.IO.Compression;
using System.IO.Enumeration;
using System.IO.Hashing;
using Concord.Migration.Model;

namespace Concord.Migration.Input;

/// <summary>The files of a folder or a zip archive, or a single file. Nothing is unpacked to the disk.</summary>
/// <param name="Name">The name of the folder or file, without an extension.</param>
public sealed record Export(string Name, IReadOnlyList<ExportFile> Files)
{
    /// <summary>The limits protect the memory. They are ten times what one release can hold.</summary>
    public const int BytesMax = 128 * 1024 * 1024;
    public const int FilesMax = 100_000;

    /// <summary>The branch that is checked out, if the export is a work tree of Git.</summary>
    public string? Branch { get; init; }

    /// <summary>The commit that is checked out there.</summary>
    internal string? Commit { get; init; }

    /// <summary>The paths of the files that the operator has left out.</summary>
    internal IReadOnlyList<string> Excluded { get; init; } = [];

    private IReadOnlyList<string> Exclusions { get; init; } = [];

    /// <exception cref="MigrationException">It is missing, damaged or too large.</exception>
    public static Export Open(string path) => Reading(path, () =>
        {
            if (Directory.Exists(path))
            {
                var (branch, commit) = GitHead.Of(path);
                return new Export(new DirectoryInfo(path).Name, OfFolder(path)) { Branch = branch, Commit = commit };
            }

            var bytes = ReadFile(path);
            return new(
                Path.GetFileNameWithoutExtension(path),
                bytes is [0x1F, 0x8B, ..]
                        ? throw new MigrationException(
                            $"'{path}' is a gzip archive.",
                            "Unpack it, and name the result."
                        )
                    : bytes is [0x50, 0x4B, 3, 4, ..] || path.EndsWith(".zip", StringComparison.OrdinalIgnoreCase)
                        ? OfArchive(path, bytes)
                    : [new(Path.GetFileName(path), () => bytes)]
            );
        });

    public static ExportFile OfFile(string path) =>
        new(path.Replace('\\', '/'), () => Reading(path, () => ReadFile(path)));

    /// <param name="patterns">Paths or names of files and folders, with <c>*</c> for any text.</param>
    public Export Without(IReadOnlyList<string> patterns)
    {
        var byExclusion = Files.ToLookup(file => patterns.Any(pattern => Matches(pattern, file.Path)));
        return this with
        {
            Files = [.. byExclusion[false]],
            Excluded = [.. byExclusion[true].Select(static file => file.Path)],
            Exclusions = patterns,
        };
    }

    /// <summary>The patterns also apply to names that only the old server has.</summary>
    internal bool Excludes(string name) => Exclusions.Any(pattern => Matches(pattern, name));

    private static bool Matches(string pattern, string path) =>
        FileSystemName.MatchesSimpleExpression($"*/{pattern.Replace('\\', '/').Trim('/')}/*", $"/{path}/");

    private static bool IsOfTools(ReadOnlySpan<char> folder) => folder is ['.', _, ..] or "node_modules" or "__MACOSX";

    private static List<ExportFile> OfFolder(string folder)
    {
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            IgnoreInaccessible = false,
            AttributesToSkip = FileAttributes.None,
        };
        var files = new FileSystemEnumerable<string>(folder, static (ref entry) => entry.ToFullPath(), options)
        {
            // Hidden folders and links, which can form a loop, count as files. So the report lists them as left out.
            ShouldIncludePredicate = static (ref entry) =>
                !entry.IsDirectory || IsLink(entry.Attributes) || entry.FileName is ['.', ..] and not ".git",
            ShouldRecursePredicate = static (ref entry) => !IsOfTools(entry.FileName) && !IsLink(entry.Attributes),
        }
            .Take(FilesMax + 1)
            .Select(file => OfFile(file) with { Path = Path.GetRelativePath(folder, file).Replace('\\', '/') })
            .ToList();
        return files.Count <= FilesMax ? files : throw TooLarge(folder);

        static bool IsLink(FileAttributes attributes) => attributes.HasFlag(FileAttributes.ReparsePoint);
    }

    private static List<ExportFile> OfArchive(string path, byte[] bytes)
    {
        try
        {
            using var archive = new ZipArchive(new MemoryStream(bytes));
            if (archive.Entries.Count > FilesMax || archive.Entries.Sum(static one => (double)one.Length) > BytesMax)
            {
                throw TooLarge(path);
            }

            var files = archive
                .Entries.Select(Unpack)
                .Where(static file => file.Name.Length > 0 && !file.Folders.Any(static one => IsOfTools(one)))
                .ToList();
            return files.CountBy(static file => file.Path).FirstOrDefault(static one => one.Value > 1).Key is { } twice
                ? throw new InvalidDataException($"It has {twice} twice.")
                : files;
        }
        catch (Exception e) when (e is InvalidDataException or IOException or ArgumentException or OverflowException)
        {
            throw new MigrationException(
                $"'{path}' is damaged or not a zip archive: {e.Message}",
                "Export it again, and copy it as a binary file.",
                e
            );
        }
    }

    private static ExportFile Unpack(ZipArchiveEntry entry)
    {
        var path = entry.FullName.Replace('\\', '/');
        if (entry.IsEncrypted)
        {
            throw new MigrationException($"{path} needs a password.", "Unpack the archive, and name its folder.");
        }

        using var stream = entry.Open();
        var content = new byte[entry.Length];
        stream.ReadExactly(content);
        return path.Split('/').Contains("..") ? throw new InvalidDataException($"{path} leads out of the archive.")
            : Crc32.HashToUInt32(content) != entry.Crc32
                ? throw new InvalidDataException($"The checksum of {path} is wrong.")
            : new(path.StartsWith("./", StringComparison.Ordinal) ? path[2..] : path.TrimStart('/'), () => content);
    }

    /// <summary>The length is not asked for, because a pipe has none.</summary>
    private static byte[] ReadFile(string path)
    {
        using var file = File.OpenRead(path);
        using var content = new MemoryStream();
        Span<byte> buffer = stackalloc byte[16 * 1024];
        while (file.Read(buffer) is > 0 and var count)
        {
            content.Write(content.Length + count <= BytesMax ? buffer[..count] : throw TooLarge(path));
        }

        return content.ToArray();
    }

    private static T Reading<T>(string path, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new MigrationException($"'{path}' cannot be read: {e.Message}", "Check the path and its rights.", e);
        }
    }

    private static MigrationException TooLarge(string path) =>
        new(
            $"'{path}' is too large: an export has at most {FilesMax} files and {BytesMax >> 20} MiB when unpacked.",
            "Export fewer applications at a time."
        );
}
