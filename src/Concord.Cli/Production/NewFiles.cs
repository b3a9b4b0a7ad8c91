using System.Text;
using Concord.Shared.Files;

namespace Concord.Cli.Production;

/// <param name="Path">Below the cluster's folder, with slashes.</param>
internal sealed record NewFile(string Path, string Text, bool IsSecret = false);

/// <summary>Writes all of a set of files or none, and never replaces one.</summary>
internal static class NewFiles
{
    /// <exception cref="CommandException">One exists, or cannot be written.</exception>
    public static void Write(string root, IReadOnlyList<NewFile> files)
    {
        var undo = new Stack<Action>();
        try
        {
            foreach (var file in files)
            {
                var path = Path.GetFullPath(Path.Join(root, file.Path));
                CreateFolder(Path.GetDirectoryName(path)!, undo);
                var mode = file.IsSecret ? LocalFiles.Private : LocalFiles.Readable;
                using var stream = LocalFiles.Create(path, FileMode.CreateNew, mode);
                undo.Push(() => File.Delete(path));
                stream.Write(Encoding.UTF8.GetBytes(file.Text));
                stream.Flush(flushToDisk: true);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            while (undo.TryPop(out var remove))
            {
                remove();
            }

            throw new CommandException(
                ExitCode.Failure,
                $"Nothing is written: {error.Message}",
                "Choose a directory that you may write to, on a disk with free space."
            );
        }
    }

    private static void CreateFolder(string path, Stack<Action> undo)
    {
        if (Directory.Exists(path))
        {
            return;
        }

        if (Path.GetDirectoryName(path) is { } parent)
        {
            CreateFolder(parent, undo);
        }

        LocalFiles.CreatePrivateDirectory(path);
        undo.Push(() => Directory.Delete(path));
    }
}
