using System.Diagnostics;
using System.Text.RegularExpressions;
using Concord.Client;

namespace Concord.IntegrationTests;

/// <summary>The server as a single file, as people install it. Publishing it takes more than a minute.</summary>
[SystemTest]
public sealed partial class PublishedFileTests
{
    [Fact]
    [LongTest("publishing takes its time")]
    public async Task One_file_in_an_empty_folder_serves_the_console_with_all_that_its_pages_name()
    {
        var stop = TestContext.Current.CancellationToken;
        using var published = new TemporaryFolder();
        using var empty = new TemporaryFolder();

        string[] publish =
        [
            "publish",
            Path.Combine(Root, "src", "Concord.Server"),
            "-c",
            "Release",
            "-r",
            "linux-x64",
            "-p:RunAnalyzers=false",
            "-v",
            "quiet",
            "-o",
            published.Path,
        ];
        using var publishing = Process.Start("dotnet", publish);
        await publishing.WaitForExitAsync(stop);
        Assert.Equal(0, publishing.ExitCode);
        var file = Assert.Single(Directory.GetFiles(published.Path, "*", SearchOption.AllDirectories));
        File.Move(file, empty["concord-server"]);
        var site = MemberSite.Loopback with { Program = empty["concord-server"] };
        await AssertStartIsPrecompiledAsync(site);
        await UseTrimmedLibrariesAsync(site);
        await using var server = await ServerProcess.StartAsync(site, published["data"], 0);

        using var http = new HttpClient { BaseAddress = new(server.Address + "/console/") };
        var page = await http.GetStringAsync("", stop);
        var assets = Asset().Matches(page).Select(static match => match.Value).Distinct().ToList();
        Assert.Equal(
            [
                "blazor.web.js",
                "concord.svg",
                "console.css",
                "console.js",
                "forms.js",
                "palette.js",
                "rows.js",
                "texts.js",
            ],
            assets.Select(Path.GetFileName).Order(StringComparer.Ordinal)
        );
        foreach (var asset in assets)
        {
            Assert.True((await http.GetByteArrayAsync(asset, stop)).Length > 100, asset);
        }

        // The file is trimmed to the parts of .NET that seem to be used, but pages find many things by reflection.
        foreach (var place in new[] { "apps", "releases", "services", "keys", "cluster", "access", "search?q=a" })
        {
            Assert.EndsWith("</html>", (await http.GetStringAsync(place, stop)).TrimEnd(), StringComparison.Ordinal);
        }

        var form = new Dictionary<string, string>
        {
            ["_form"] = Token().Match(await http.GetStringAsync("new", stop)).Groups[1].Value,
            ["app"] = "shop",
            ["env"] = "prod",
            ["key"] = "Price",
            ["value"] = "1",
        };
        using var saved = await http.PostAsync("new", new FormUrlEncodedContent(form), stop);
        Assert.Contains("Publish 1 change", await saved.Content.ReadAsStringAsync(stop), StringComparison.Ordinal);
    }

    /// <summary>A start runs almost twenty thousand methods. Fewer than a hundred cannot be compiled earlier.</summary>
    private static async Task AssertStartIsPrecompiledAsync(MemberSite site)
    {
        using var folder = new TemporaryFolder();
        site = site with { Prefix = ["env", "DOTNET_PerfMapEnabled=3", $"DOTNET_PerfMapJitDumpPath={folder.Path}"] };
        await using var server = await ServerProcess.StartAsync(site, folder["data"], 0);

        var map = Assert.Single(Directory.GetFiles(folder.Path, "perf-*.map"));
        var compiled = File.ReadLines(map)
            .Count(static line => line.EndsWith("[QuickJitted]", StringComparison.Ordinal));
        Assert.True(compiled is > 0 and < 300, $"The start has compiled {compiled} methods. Run eng/precompile.sh.");

        // A new version of .NET may rename the types that eng/Concord.Precompile/OptimizationHints.cs names.
        Assert.DoesNotMatch(@"(::AwaitUnsafeOnCompleted|Kestrel\.Core\]).*\[Optimized\]", File.ReadAllText(map));
    }

    /// <summary>The project file trims three libraries that do not promise to work after that.</summary>
    private static async Task UseTrimmedLibrariesAsync(MemberSite site)
    {
        var stop = TestContext.Current.CancellationToken;
        using var folder = new TemporaryFolder();
        var (key, settings) = (folder["key.pem"], folder["server.yaml"]);
        var (exitCode, output) = await TestProcess.RunAsync("openssl", ["genpkey", "-algorithm=ed25519", "-out", key]);
        Assert.True(exitCode == 0, output);
        await File.WriteAllTextAsync(settings, $"auth-token: jwt,sign-method=EdDSA,priv-key={key}\n", stop);
        await using var server = await ServerProcess.StartAsync(site, folder["data"], 0, "--config-file", settings);

        using var http = new HttpClient { BaseAddress = new(server.Address) };
        Assert.Contains(
            "etcd_server_has_leader",
            await http.GetStringAsync("/metrics", stop),
            StringComparison.Ordinal
        );
        Assert.Contains("/v1/apps", await http.GetStringAsync("/openapi/v1.json", stop), StringComparison.Ordinal);

        await using var nobody = new ConcordClient(server.Address);
        await nobody.Schemas.PutAsync("typed", """{"additionalProperties": {"format": "uri"}}""", "ann", stop);
        string[] typed = ["typed/prod", "--endpoints", server.Address];
        await TestProcess.RunAsync(Built.CommandLine, ["config", "put", .. typed, "url=none"]);
        (_, output) = await TestProcess.RunAsync(Built.CommandLine, ["config", "publish", .. typed, "--dry-run"]);
        Assert.Contains("url must have the format uri", output, StringComparison.Ordinal);

        // Microsoft's library binds the audience of a flag by reflection.
        var change = new Protocol.V1.ChangeFlagRequest
        {
            Id = new() { Application = "typed", Environment = "prod" },
            Flag = new()
            {
                Name = "f",
                Enabled = true,
                Groups =
                {
                    new Protocol.V1.FlagInfo.Types.Group { Name = "beta", Percent = 100 },
                },
                Variants =
                {
                    new Protocol.V1.FlagInfo.Types.Variant
                    {
                        Name = "a",
                        Percent = 100,
                        Value = "7",
                    },
                },
            },
            Fields = { "enabled", "groups", "variants" },
            Author = "ann",
            Create = true,
        };
        await nobody.Flags.ChangeFlagAsync(change, cancellationToken: stop);
        using var context = new StringContent("""{"context": {"targetingKey": "ann", "groups": ["beta"]}}""");
        using var flags = await http.PostAsync("/v1/apps/typed/prod/ofrep/v1/evaluate/flags", context, stop);
        Assert.Matches("\"value\":7,.*\"enabled\":true", await flags.Content.ReadAsStringAsync(stop));

        await nobody.Auth.UserAddAsync(new() { Name = "root", Password = "secret" }, cancellationToken: stop);
        await nobody.Auth.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: stop);
        await nobody.Auth.AuthEnableAsync(new(), cancellationToken: stop);
        string[] put = ["kv", "put", "greeting", "hello", "--user", "root:secret", "--endpoints", server.Address];
        (exitCode, output) = await TestProcess.RunAsync(Built.CommandLine, put);
        Assert.True(exitCode == 0, output);
    }

    private static string Root
    {
        get
        {
            var folder = new DirectoryInfo(AppContext.BaseDirectory);
            while (!File.Exists(Path.Combine(folder.FullName, "Concord.slnx")))
            {
                folder = folder.Parent
                    ?? throw new InvalidOperationException("These tests run from within the checkout.");
            }

            return folder.FullName;
        }
    }

    [GeneratedRegex(@"assets/[0-9a-f]+/[a-z.]+")]
    private static partial Regex Asset();

    [GeneratedRegex("name=\"_form\" value=\"([^\"]+)\"")]
    private static partial Regex Token();
}
