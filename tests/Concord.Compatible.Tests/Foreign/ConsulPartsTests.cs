using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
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

        Assert.DoesNotContain("replace other content", await MigrateAsync(host, second, 0), StringComparison.Ordinal);
        await host.CliAsync("config", "publish", "--all", "-m", "second");

        Assert.Equal($"{first} {second}".Split(' ').Order(StringComparer.Ordinal), await KeysAsync(host));
        foreach (var repeated in (string[])[first, second, $"{second} {first}"])
        {
            Assert.DoesNotContain("config publish", await MigrateAsync(host, repeated, 0), StringComparison.Ordinal);
        }

        await MigrateAsync(host, other, Conflict);
        await MigrateAsync(host, $"{other} further=1", Conflict);

        var forced = await MigrateAsync(host, other, 0, "--force");
        Assert.Contains("replace other content", forced, StringComparison.Ordinal);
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

    [Theory]
    [InlineData("prod", "", "orders/prod")]
    [InlineData("prod", " b=1", "orders/prod")]
    [InlineData("eu/data", "", "orders/eu")]
    [InlineData("db.json", "", "orders/default/db")]
    public async Task A_key_that_becomes_a_document_elsewhere_leaves_its_folder(string key, string after, string path)
    {
        await using var host = await AdapterHost.StartAsync();
        await MigrateAsync(host, $"{key}=none b=1", 0);
        await host.CliAsync("config", "publish", "--all", "-m", "first");
        var changed = $$"""{{key}}={"n":1}{{after}}""";

        await MigrateAsync(host, changed, Conflict);
        await MigrateAsync(host, changed, 0, "--force");
        await host.CliAsync("config", "publish", "--all", "-m", "replaced");

        Assert.Equal(changed.Split(' ').Order(StringComparer.Ordinal), await KeysAsync(host));
        Assert.Matches("(?m)^n +1$", await host.CliAsync("config", "get", path));
        Assert.DoesNotContain("none", await host.CliAsync("config", "get", "orders/default"), StringComparison.Ordinal);
        Assert.DoesNotContain("config publish", await MigrateAsync(host, changed, 0), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data", "orders/default")]
    [InlineData("application-prod.json", "orders/prod")]
    [InlineData("prod", "orders/prod")]
    public async Task A_document_that_becomes_a_key_overrides_nothing_any_more(string key, string path)
    {
        const string other = """application.json={"n":1}""";
        await using var host = await AdapterHost.StartAsync();
        await MigrateAsync(host, $$"""{{other}} {{key}}={"n":2}""", 0);
        await host.CliAsync("config", "publish", "--all", "-m", "first");

        await MigrateAsync(host, $"{key}=none", Conflict);
        await MigrateAsync(host, $"{key}=none", 0, "--force");
        await host.CliAsync("config", "publish", "--all", "-m", "replaced");

        Assert.Equal(((string[])[other, $"{key}=none"]).Order(StringComparer.Ordinal), await KeysAsync(host));
        Assert.Matches("(?m)^n +1$", await host.CliAsync("config", "get", path));
    }

    [Theory]
    [InlineData("a=none b=2")]
    [InlineData("""a={"n":1} b=2""")]
    public async Task A_folder_that_moves_to_another_configuration_leaves_no_old_values(string whole)
    {
        await using var host = await AdapterHost.StartAsync();
        await MigrateAsync(host, """a={"n":1}""", 0);
        var report = await MigrateAsync(host, "b=stale", 0);
        await host.CliAsync("config", "publish", "--all", "-m", "both");
        var earlier = $"orders/default/{Regex.Match(report, "application-[0-9a-f]{8}").Value}";
        Assert.Contains("stale", await host.CliAsync("config", "get", earlier), StringComparison.Ordinal);

        await MigrateAsync(host, whole, 0, "--force");
        await host.CliAsync("config", "publish", "--all", "-m", "replaced");

        Assert.Equal(whole.Split(' '), await KeysAsync(host));
        Assert.DoesNotContain("stale", await host.CliAsync("config", "get", earlier), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(29)]
    [InlineData(53)]
    public async Task After_any_forced_parts_no_key_has_two_values_or_an_old_one(int seed)
    {
        string[] keys = ["a", "b", "data", "prod", "prod/a", "eu/data", "db.json", "application.json", "files/x.json"];
        var (random, newest) = (new Random(seed), new Dictionary<string, string>());
        await using var host = await AdapterHost.StartAsync();
        for (var step = 0; step < 15; step++)
        {
            random.Shuffle(keys);
            var part = keys[..random.Next(1, 4)];
            foreach (var key in part)
            {
                newest[key] = random.Next(2) == 0 ? $"{key}=v{step}" : $$"""{{key}}={"n":{{step}}}""";
            }

            var export = string.Join(' ', part.Select(key => newest[key]));
            var report = await MigrateAsync(host, export, 0, "--force");
            TestContext.Current.TestOutputHelper!.WriteLine($"{export}\n{report}");
            await host.CliAsync("config", "publish", "--all", "-m", $"step {step}", "--confirm", "delete");

            var served = await KeysAsync(host);
            Assert.Distinct(served);
            Assert.Empty(served.Except(newest.Values));
            Assert.Empty(part.Select(key => newest[key]).Except(served));
        }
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
        var run = await start.RunAsync(["migrate", "--from", "consul", file, "--confirm=differences", .. more]);
        Assert.True(run.ExitCode == exitCode, $"{keys}: {run}");
        return run.Out;
    }
}
