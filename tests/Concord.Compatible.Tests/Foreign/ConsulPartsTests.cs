using System.Text;
using System.Text.Json;
using Concord.Tests.Cli;

namespace Concord.Tests.Compatible;

/// <summary>Exports that split one folder of Consul. A key is written as <c>KEY=VALUE</c>.</summary>
public sealed class ConsulPartsTests : IDisposable
{
    private const int Conflict = 3;

    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("db/host=a db/password=hunter", "cache/size=1 db/port=2", "db/password=other")]
    [InlineData("a.b=1 list/0=x", "list/1=y c[0]=${HOME}", "a.b=2")]
    [InlineData("""a={"n":1} b={"n":2}""", """c={"n":3} d={"n":4}""", """a={"n":5}""")]
    public async Task Parts_add_up_and_another_value_is_a_conflict(string first, string second, string other)
    {
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        await MigrateAsync(host, first, 0);
        await host.CliAsync("config", "publish", "--all", "-m", "first");

        await MigrateAsync(host, second, 0);
        await host.CliAsync("config", "publish", "--all", "-m", "second");

        Assert.Equal($"{first} {second}".Split(' ').Order(StringComparer.Ordinal), await KeysAsync(host));
        foreach (var repeated in (string[])[first, second, $"{second} {first}"])
        {
            Assert.DoesNotContain("config publish", await MigrateAsync(host, repeated, 0), StringComparison.Ordinal);
        }

        await MigrateAsync(host, other, Conflict);
        await MigrateAsync(host, $"{other} further=1", Conflict);

        await MigrateAsync(host, other, 0, "--force");
        await host.CliAsync("config", "publish", "--all", "-m", "other");
        Assert.Equal([other], await KeysAsync(host));

        await MigrateAsync(host, second, 0, "--force");
        await host.CliAsync("config", "publish", "--all", "-m", "replaced");
        Assert.Equal(second.Split(' ').Order(StringComparer.Ordinal), await KeysAsync(host));
    }

    [Fact]
    public async Task A_part_adds_to_a_draft_but_removes_no_comment()
    {
        await using var host = await AdapterHost.StartAsync();
        await MigrateAsync(host, "a=1", 0);
        await MigrateAsync(host, "b=2", 0);
        await host.CliAsync("config", "publish", "--all", "-m", "both");
        Assert.Equal(["a=1", "b=2"], await KeysAsync(host));

        await host.PipeAsync("# why\na: \"1\"\n", "config", "put", "orders/default", "--format", "yaml", "--file", "-");

        await MigrateAsync(host, "c=3", Conflict);
    }

    [Theory]
    [InlineData("a=1 b=2")]
    [InlineData("b=2")]
    public async Task A_part_does_not_undo_a_removal_that_another_person_has_drafted(string keys)
    {
        await using var host = await AdapterHost.StartAsync();
        await MigrateAsync(host, keys, 0);
        await host.CliAsync("config", "publish", "--all", "-m", "first");

        await host.CliAsync("config", "unset", "orders/default", "b", "--author", "bob");

        await MigrateAsync(host, "c=3", Conflict);
        await MigrateAsync(host, keys, Conflict);
    }

    [Theory]
    [InlineData("a", "a")]
    [InlineData("data", "data")]
    [InlineData("app.json", "app:json")]
    [InlineData("files/app.json", "files:app:json")]
    public async Task A_document_that_becomes_a_plain_value_becomes_a_key(string key, string nativeKey)
    {
        await using var host = await AdapterHost.StartAsync();
        await MigrateAsync(host, $$"""{{key}}={"n":1}""", 0);
        await MigrateAsync(host, "b=1", 0);
        await host.CliAsync("config", "publish", "--all", "-m", "first");

        await MigrateAsync(host, $"{key}=none b=1", Conflict);
        await MigrateAsync(host, $"{key}=none b=1", 0, "--force");
        await host.CliAsync("config", "publish", "--all", "-m", "replaced");

        Assert.Equal(((string[])[$"{key}=none", "b=1"]).Order(StringComparer.Ordinal), await KeysAsync(host));
        Assert.Matches($"(?m)^{nativeKey} +none$", await host.CliAsync("config", "get", "orders/default"));
    }

    [Theory]
    [InlineData("data", "", "")]
    [InlineData("data", " b=1", "")]
    [InlineData("data", " b=1", " b=1")]
    [InlineData("application.json", " b=1", "")]
    [InlineData("application.json", " b=1", " b=1")]
    public async Task A_key_that_becomes_a_file_has_one_value_and_its_secret(string key, string before, string after)
    {
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        await MigrateAsync(host, $"{key}=none{before}", 0);
        await host.CliAsync("config", "publish", "--all", "-m", "first");
        var changed = $$"""{{key}}={"n":1,"password":"hunter2secret"}{{after}}""";

        await MigrateAsync(host, changed, Conflict);
        await MigrateAsync(host, changed, 0, "--force");
        await host.CliAsync("config", "publish", "--all", "-m", "replaced");

        Assert.Equal(changed.Split(' ').Order(StringComparer.Ordinal), await KeysAsync(host));
        var settings = await host.CliAsync("config", "get", "orders/default");
        Assert.Matches("(?m)^n +1$", settings);
        Assert.DoesNotContain("hunter2secret", settings, StringComparison.Ordinal);
        Assert.DoesNotContain("none", settings, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_document_that_came_alone_has_one_value_after_a_part_with_its_neighbours()
    {
        await using var host = await AdapterHost.StartAsync();
        await MigrateAsync(host, """a={"n":1}""", 0);
        await MigrateAsync(host, "b=1", 0);
        await host.CliAsync("config", "publish", "--all", "-m", "both");

        await MigrateAsync(host, """a={"n":5} b=1""", Conflict);
        await MigrateAsync(host, """a={"n":5} b=1""", 0, "--force");
        await host.CliAsync("config", "publish", "--all", "-m", "replaced");

        Assert.Equal(["""a={"n":5}""", "b=1"], await KeysAsync(host));
    }

    private static async Task<List<string>> KeysAsync(AdapterHost host) =>
        [
            .. from one in (await host.SendAsync("consul", "GET /v1/kv/config/orders/?recurse")).Json.EnumerateArray()
            let value = Encoding.UTF8.GetString(one.GetProperty("Value").GetBytesFromBase64())
            select $"{one.GetProperty("Key").GetString()!["config/orders/".Length..]}={value}",
        ];

    private async Task<string> MigrateAsync(AdapterHost host, string keys, int exitCode, params string[] more)
    {
        var entries = keys.Split(' ')
            .Select(static one => one.Split('='))
            .Select(static one => new { key = $"config/orders/{one[0]}", value = Encoding.UTF8.GetBytes(one[1]) });
        var file = Path.Combine(_files.Path, "kv.json");
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(entries), TestContext.Current.CancellationToken);
        var start = new CliStart { Endpoint = host.Cluster.ClientUrl(0), Time = TimeProvider.System };
        var run = await start.RunAsync(["migrate", "--from", "consul", file, "--secrets", .. more]);
        Assert.True(run.ExitCode == exitCode, $"{keys}: {run}");
        return run.Out;
    }
}
