using Concord.Server.Demonstration;
using Concord.Server.Hosting;
using Concord.Tests.Secrets;

namespace Concord.Tests.Development;

public sealed class DirectoryLoadTests : SecretServers
{
    [Fact]
    public async Task An_export_is_served_whole_with_a_placeholder_for_each_secret()
    {
        await using (var source = await ConcordServer.StartAsync(OptionsIn("source", new() { Key = Key })))
        {
            Files.Write("imports.yaml", "- platform");
            Files.Write("schema.json", """{"required": ["Url"]}""");
            await RunAsync(source, "config put platform/default Db:Password=hunter2 --secret");
            await RunAsync(source, "config put orders/default/imports --file ~/imports.yaml");
            await RunAsync(source, "config put orders/prod Url=pg://${Db:Password}@db");
            await RunAsync(source, "config put orders/prod@zone=eu Pool=2");
            await RunAsync(source, "config publish --all -m first");
            await RunAsync(source, "schema put orders --file ~/schema.json");
            await RunAsync(source, "flag on orders/prod fast");
            await RunAsync(source, "config export --all --flags --to ~/config");
        }

        await using var server = await LoadAsync();
        await using var client = Connect(server);

        var view = await client.Configs.GetEffectiveAsync(
            new("orders", "prod") { Labels = new Dictionary<string, string> { ["zone"] = "eu" } }
        );
        Assert.Equal(
            "Db:Password=not-a-secret Pool=2 Url=pg://not-a-secret@db",
            string.Join(' ', view.Settings.Select(static one => $"{one.Key}={one.Value}"))
        );
        Assert.Contains("fast", await RunAsync(server, "flag list orders/prod"), StringComparison.Ordinal);
        Assert.Contains("Url", await RunAsync(server, "schema get orders"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("orders/test/application.yaml", "a: 1\nb: [", "application.yaml, line 3: ")]
    [InlineData("orders/test/application.yaml", "Url: ${Missing}", "Missing")]
    [InlineData("orders/application.yaml", "a: 1", "is neither a configuration nor a schema")]
    [InlineData("billing/schema.json", """{"required": ["Pool"]}""", "Pool")]
    public async Task A_fault_in_any_file_prevents_the_start(string file, string content, string part)
    {
        Write("billing/test/application.yaml", "batch: 1");
        Write("mail/test/application.yaml", "from: me");
        Write(file, content);

        var error = await Assert.ThrowsAsync<LoadException>(LoadAsync);

        Assert.Contains(part, error.Message, StringComparison.Ordinal);
    }

    private void Write(string file, string content)
    {
        var path = Path.Join(Files.Path, "config", file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, content);
    }

    private Task<ConcordServer> LoadAsync() =>
        ConcordServer.StartAsync(OptionsIn("data", new()) with { Dev = true, Load = Path.Join(Files.Path, "config") });
}
