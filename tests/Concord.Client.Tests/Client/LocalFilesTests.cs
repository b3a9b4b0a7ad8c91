using Concord.Shared.Files;

namespace Concord.Tests.Client;

public sealed class LocalFilesTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("concord-files-");

    public void Dispose() => _folder.Delete(recursive: true);

    /// <summary>A part that stayed behind could hold secrets, and each attempt would fill a full disk again.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_failed_replacement_leaves_only_the_old_file(bool isOnlyWriter)
    {
        var path = Path.Combine(_folder.FullName, "file");
        File.WriteAllText(path, "old");

        Assert.Throws<IOException>(() => LocalFiles.Replace(path, WritePart, isOnlyWriter: isOnlyWriter));

        Assert.Equal([path], Directory.GetFiles(_folder.FullName));
        Assert.Equal("old", File.ReadAllText(path));

        static void WritePart(Stream file)
        {
            file.Write("ne"u8);
            throw new IOException("No space left on device");
        }
    }
}
