using System.Text.Unicode;
using Concord.Documents.Formats;
using Concord.Migration.Model;
using Concord.Shared.Text;

namespace Concord.Migration.Input;

/// <summary>A file of an export. It is read only if a reader wants it.</summary>
/// <param name="Path">Relative to the export, with '/' between its parts.</param>
public sealed record ExportFile(string Path, Func<byte[]> Read)
{
    /// <summary>The encoding to use if the file is not UTF-8 and does not name its own.</summary>
    public string? Encoding { get; init; }

    internal string Name => Path[(Path.LastIndexOf('/') + 1)..];

    internal string Folder => Path[..Math.Max(0, Path.LastIndexOf('/'))];

    internal string[] Folders => Path.Split('/')[..^1];

    internal string Stem => System.IO.Path.GetFileNameWithoutExtension(Name);

    /// <summary>In lower case, without the dot.</summary>
    internal string Extension => System.IO.Path.GetExtension(Name).TrimStart('.').ToLowerInvariant();

    /// <summary>For a system that serves UTF-8 unchanged, with a byte order mark or any declared encoding.</summary>
    internal string TextAsWritten(SourceSet set) =>
        Read() is var bytes && IsUtf8Text(bytes) ? System.Text.Encoding.UTF8.GetString(bytes) : Text(set);

    internal static bool IsUtf8Text(ReadOnlySpan<byte> bytes) => Utf8.IsValid(bytes) && !bytes.Contains((byte)0);

    internal string Text(SourceSet set)
    {
        try
        {
            var text = Decode(Read());
            if (ConflictMarkers.Hint(text) is { } conflict)
            {
                set.Note(Path, conflict);
            }

            return text;
        }
        catch (DocumentEncodingException e)
        {
            throw new MigrationException($"{Path} {e.Message}", $"{e.Place}{e.Remedy}: --encoding {e.Example}", e);
        }
    }

    /// <summary>One encoding is named for a whole export, so it must not change the files that are clear.</summary>
    private string Decode(byte[] bytes)
    {
        try
        {
            return DocumentBytes.Decode(bytes, Extension);
        }
        catch (DocumentEncodingException) when (Encoding is not null)
        {
            return DocumentBytes.Decode(bytes, Extension, IsUtf8Text(bytes) ? "utf-8" : Encoding);
        }
    }
}
