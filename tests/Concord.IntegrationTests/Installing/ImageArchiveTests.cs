using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Installing;

/// <summary>What eng/image.py adds to an image that the SDK has made.</summary>
[SystemTest]
public sealed class ImageArchiveTests
{
    private const string Layer = "the files of the image";

    [Fact]
    public async Task The_image_gets_a_volume_and_a_health_check_and_keeps_the_rest()
    {
        using var folder = new TemporaryFolder();
        var archive = folder["image.tar"];
        Write(
            archive,
            (
                "manifest.json",
                """[{"Config": "before.json", "RepoTags": ["concord-server:1.2.3"], "Layers": ["layer"]}]"""
            ),
            ("before.json", """{"os": "linux", "config": {"User": "1654"}}"""),
            ("layer", Layer)
        );

        var (exitCode, output) = await TestProcess.RunAsync("python3", [Repository.PathOf("eng/image.py"), archive]);

        Assert.True(exitCode == 0, output);
        var files = Read(archive);
        var manifest = JsonElement.Parse(files["manifest.json"])[0];
        var name = manifest.GetProperty("Config").GetString()!;
        Assert.Equal(3, files.Count);
        Assert.Equal(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(files[name]))) + ".json", name);
        Assert.Equal("concord-server:1.2.3", manifest.GetProperty("RepoTags")[0].GetString());
        Assert.Equal(Layer, files["layer"]);
        var config = JsonElement.Parse(files[name]).GetProperty("config");
        Assert.Equal("1654", config.GetProperty("User").GetString());
        Assert.True(config.GetProperty("Volumes").TryGetProperty("/app/data", out _));
        Assert.Equal(
            ["CMD", "/app/concord", "ready"],
            config.GetProperty("Healthcheck").GetProperty("Test").EnumerateArray().Select(word => word.GetString())
        );
    }

    private static void Write(string archive, params (string Name, string Text)[] files)
    {
        using var tar = new TarWriter(File.Create(archive));
        foreach (var (name, text) in files)
        {
            tar.WriteEntry(
                new PaxTarEntry(TarEntryType.RegularFile, name)
                {
                    DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)),
                }
            );
        }
    }

    private static Dictionary<string, string> Read(string archive)
    {
        var files = new Dictionary<string, string>();
        using var tar = new TarReader(File.OpenRead(archive));
        while (tar.GetNextEntry() is { } entry)
        {
            using var text = new StreamReader(entry.DataStream!);
            files.Add(entry.Name, text.ReadToEnd());
        }

        return files;
    }
}
