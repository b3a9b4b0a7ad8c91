using System.Text;
using Concord.Client.Configs;
using Concord.Configuration.Bulk;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Files;

/// <summary>The JSON form of <c>concord pull</c>.</summary>
internal sealed record PullResult(List<PulledFile> Merged, List<PulledFile> Removed, List<PulledFile> Conflicts);

/// <param name="Path">A configuration, or APP/schema.json.</param>
/// <param name="Keys">Those that are taken over, or those in conflict. Empty for the text as a whole.</param>
internal sealed record PulledFile(string Path, string File, IReadOnlyList<string> Keys);

/// <summary>
/// Writes the result of a pull. The files may have edits that exist nowhere else, so all new texts are written beside
/// them first, and only then take their places.
/// </summary>
internal sealed class DirectoryPull(ConfigDirectory directory)
{
    private readonly DirectoryLayout _layout = new(directory.Root);
    private readonly PullResult _result = new([], [], []);
    private readonly List<(string Temporary, string File)> _written = [];
    private readonly List<string> _obsolete = [];

    public PullResult Write(V1.PullFilesResponse response)
    {
        var manifest = directory.Manifest;
        var unchanged = manifest.ToText();
        try
        {
            foreach (var file in response.Files)
            {
                var entry = manifest.Applications.GetValueOrDefault(file.Application) ?? new();
                if (Prepare(file, entry) is var next && next != new ManifestEntry())
                {
                    manifest.Applications[file.Application] = next;
                }
            }

            var documents = _written.Count;
            if (manifest.ToText() != unchanged)
            {
                var file = Path.Join(directory.Root, Manifest.FileName);
                Stage(file, manifest.ToText().ReplaceLineEndings(HasCrLf(file) ? "\r\n" : "\n"));
            }

            // The manifest comes last, because its stamps say that the files have everything up to them.
            _written[..documents].ForEach(Replace);
            _obsolete.ForEach(File.Delete);
            _written[documents..].ForEach(Replace);
            return _result;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Failure, $"'{directory.Root}' cannot be written: {e.Message}");
        }
        finally
        {
            _written.Select(static one => one.Temporary).Where(File.Exists).ToList().ForEach(File.Delete);
        }

        static void Replace((string Temporary, string File) one) => File.Move(one.Temporary, one.File, overwrite: true);

        static bool HasCrLf(string file) =>
            File.Exists(file) && File.ReadAllText(file).Contains('\r', StringComparison.Ordinal);
    }

    /// <summary>Keeps the byte order mark of the present file.</summary>
    private static Encoding EncodingOf(string file)
    {
        using var reader = new StreamReader(file, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
        reader.Peek();
        return reader.CurrentEncoding;
    }

    /// <returns>The entry of the application, with what the file knows afterwards.</returns>
    private ManifestEntry Prepare(V1.PullFilesResponse.Types.File pulled, ManifestEntry entry)
    {
        var (path, document) = (pulled.Id?.ToRecord(), pulled.Document?.ToRecord());
        var present = directory.SourceOf(path)?.Name;
        var format = document?.Format ?? DocumentFormat.Yaml;
        var file =
            path is null ? _layout.SchemaOf(pulled.Application)
            : present is not null
            && (document is null || DocumentFormats.FromExtension(Path.GetExtension(present)) == format)
                ? present
            : _layout.FileFor(path, format);
        var name = $"{pulled.Application}/{pulled.Name}";
        if (pulled.HasConflict)
        {
            _result.Conflicts.Add(new(name, path is null ? file : present ?? name, pulled.Keys));
        }
        else if (pulled.Removes && present is not null)
        {
            _obsolete.Add(present);
            _result.Removed.Add(new(name, present, []));
        }
        else if (document is not null)
        {
            Stage(file, document.Content);
            _obsolete.AddRange(present is null || present == file ? [] : [present]);
            _result.Merged.Add(new(name, file, pulled.Keys));
            entry = path is null ? entry : DirectoryLayout.WithReferences(entry, path, document);
        }

        return pulled.Stamp.Length == 0
            ? entry
            : entry with
            {
                Known = new(entry.Known ?? [], StringComparer.Ordinal) { [pulled.Name] = pulled.Stamp },
            };
    }

    /// <summary>The temporary file is hidden, so one that a crash leaves behind is no configuration.</summary>
    private void Stage(string file, string content)
    {
        var folder = Directory.CreateDirectory(Path.GetDirectoryName(file)!).FullName;
        var temporary = Path.Join(folder, $".{Guid.NewGuid():N}.pull");
        _written.Add((temporary, file));
        if (File.Exists(file))
        {
            // The copy has the permissions of the file.
            File.Copy(file, temporary);
            File.WriteAllText(temporary, content, EncodingOf(file));
        }
        else
        {
            File.WriteAllText(temporary, content);
        }
    }
}
