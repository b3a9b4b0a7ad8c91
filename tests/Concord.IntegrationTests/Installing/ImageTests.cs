using System.Runtime.InteropServices;
using System.Text.Json;
using Concord.Tests.Rules;

namespace Concord.IntegrationTests.Installing;

/// <summary>
/// Tests the container image without a container engine. The test unpacks the archive on an overlay of this machine,
/// and runs its content as the image specifies. The image contains the programs from the build output, where a release
/// has single files.
/// </summary>
[SystemTest]
public sealed class ImageTests
{
    [Fact]
    [LongTest("the SDK takes its time to make the image")]
    public async Task The_server_runs_without_rights_on_one_volume_and_tells_its_health()
    {
        var (made, reason) = await SpareMachine.TryMakeAsync();
        Assert.SkipWhen(made is null, reason ?? "");
        await using var machine = made!;
        using var home = new EmptyHome(EmptyHome.MachinePackages);
        var image = await PackAsync(home);

        Assert.Equal("1654", image.GetProperty("User").GetString());
        Assert.Equal(["/app/data"], Names(image.GetProperty("Volumes")));
        Assert.Equal(["2379/tcp", "2380/tcp"], Names(image.GetProperty("ExposedPorts")));
        string[] entry = [.. Texts(image.GetProperty("Entrypoint"))];
        Assert.Equal(["/app/concord-server"], entry);

        await machine.CopyAsync(home["layer"], "/tmp/layer");
        await machine.RunAsync("tar", "--extract", "--gzip", "--same-owner", "--file=/tmp/layer", "--directory=/");
        await machine.RunAsync("test", "-s", "/app/THIRD-PARTY-NOTICES.txt");
        string[] user = ["setpriv", "--reuid", "1654", "--regid", "1654", "--clear-groups"];
        string[] container = [.. user, "env", "--ignore-environment", .. Texts(image.GetProperty("Env"))];
        await using var server = machine.Start([.. container, .. entry]);
        await server.WaitForLineAsync(line => line.Contains("Serving clients on", StringComparison.Ordinal));
        string[] health = [.. Texts(image.GetProperty("Healthcheck").GetProperty("Test"))];
        Assert.Equal("CMD", health[0]);
        Assert.Equal("ready\n", await machine.RunAsync([.. container, .. health[1..]]));
        string[] put = [.. container, "/app/concord", "kv", "put", "greeting", "hello"];
        Assert.NotEqual(0, (await machine.TryRunAsync(put)).ExitCode);
        var password = await machine.RunAsync("cat", "/app/data/server/root-password");
        await machine.RunAsync([.. put, "--user", $"root:{password.Trim()}"]);
        await machine.RunAsync("test", "-e", "/app/data/server/member.json");
        await server.TerminateAsync();
        Assert.Equal(0, server.ExitCode);
    }

    /// <summary>
    /// Makes the archive as a release does, and unpacks its last layer. Returns the image's configuration.
    /// </summary>
    private static async Task<JsonElement> PackAsync(EmptyHome home)
    {
        var architecture = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? "arm64" : "x64";
        await using var registry = await BaseImageRegistry.StartAsync(architecture == "x64" ? "amd64" : architecture);
        home.Variables.Add($"DOTNET_CONTAINER_INSECURE_REGISTRIES={registry.Address}");
        await WriteAsync("server", SpareMachine.Call(Built.Server));
        await WriteAsync("command", SpareMachine.Call(Built.CommandLine));
        await WriteAsync("notices", "Third-party notices");
        home.Variables.Add($"NOTICES={home["notices"]}");
        var output = await home.RunAsync(
            Repository.PathOf("eng/image.sh"),
            "1.2.3",
            $"linux-{architecture}",
            home["server"],
            home["command"],
            home["release"],
            $"-p:ContainerBaseImage={registry.Image}"
        );
        var archive = output.Trim().Split('\n')[^1];
        await home.RunAsync("tar", "--extract", $"--file={archive}", $"--directory={home["release"]}");

        var manifest = (await ReadAsync("manifest.json"))[0];
        Assert.Equal(["concord-server:1.2.3"], Texts(manifest.GetProperty("RepoTags")));
        File.Move(home[$"release/{Texts(manifest.GetProperty("Layers")).Last()}"], home["layer"]);
        return (await ReadAsync(manifest.GetProperty("Config").GetString()!)).GetProperty("config");

        Task WriteAsync(string file, string text) =>
            File.WriteAllTextAsync(home[file], text, TestContext.Current.CancellationToken);

        async Task<JsonElement> ReadAsync(string file)
        {
            var text = await File.ReadAllTextAsync(home[$"release/{file}"], TestContext.Current.CancellationToken);
            return JsonElement.Parse(text);
        }
    }

    private static IEnumerable<string> Names(JsonElement fields) =>
        fields.EnumerateObject().Select(field => field.Name).Order(StringComparer.Ordinal);

    private static IEnumerable<string> Texts(JsonElement list) => list.EnumerateArray().Select(one => one.GetString()!);
}
