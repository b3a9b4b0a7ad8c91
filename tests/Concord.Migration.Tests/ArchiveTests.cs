using System.Buffers.Binary;
using System.IO.Compression;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Tests;

public sealed class ArchiveTests : IDisposable
{
    private static readonly byte[] Content = [.. "limit: 5\n"u8];

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void An_archive_gives_its_files_without_those_of_tools_and_the_excluded_ones()
    {
        var export = Open(Zip("G\\a.yml", "__MACOSX/G/._a.yml", "G/old/b.yml", "G/c.bak")).Without(["old", "*.bak"]);

        Assert.Equal("G/a.yml", Assert.Single(export.Files).Path);
    }

    [Fact]
    public void Damage_never_gives_other_content()
    {
        var zip = Zip("G/a.yml", "G/b.yml");
        for (var at = 0; at < zip.Length; at++)
        {
            byte[] flipped = [.. zip[..at], (byte)~zip[at], .. zip[(at + 1)..]];

            var failure = Record.Exception(() =>
                Assert.Equal([Content, Content], Open(flipped).Files.Select(static file => file.Read()))
            );

            Assert.True(failure is null or MigrationException, $"byte {at}: {failure}");
            Assert.Throws<MigrationException>(() => Open(zip[..at]));
        }
    }

    [Fact]
    public void An_oversized_archive_is_refused_before_it_is_unpacked()
    {
        const int OffsetOfSize = 24;
        var zip = Zip("G/a.yml");
        BinaryPrimitives.WriteInt32LittleEndian(
            zip.AsSpan(zip.AsSpan().IndexOf("PK\x01\x02"u8) + OffsetOfSize),
            Export.BytesMax + 1
        );

        Assert.Contains(
            "too large",
            Assert.Throws<MigrationException>(() => Open(zip)).Message,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("../a.yml")]
    [InlineData("a.yml", "a.yml")]
    public void Ambiguous_names_are_refused(params string[] names) =>
        Assert.Throws<MigrationException>(() => Open(Zip(names)));

    private static byte[] Zip(params string[] names)
    {
        using var bytes = new MemoryStream();
        using (var archive = new ZipArchive(bytes, ZipArchiveMode.Create))
        {
            foreach (var name in names)
            {
                using var entry = archive.CreateEntry(name).Open();
                entry.Write(Content);
            }
        }

        return bytes.ToArray();
    }

    private Export Open(byte[] zip)
    {
        var path = Path.Combine(_directory.FullName, "export.zip");
        File.WriteAllBytes(path, zip);
        return Export.Open(path);
    }
}
