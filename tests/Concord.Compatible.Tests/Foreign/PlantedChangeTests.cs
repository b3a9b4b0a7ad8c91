using Concord.Migration.Comparing;
using Concord.Tests.Cli;

namespace Concord.Tests.Compatible;

/// <summary>Each change of the old server fails <c>migrate --compare-with</c>, and nothing else does.</summary>
public sealed class PlantedChangeTests
{
    private const int Differences = 7;

    private static readonly string[] Applications = ["orders", "stock", "billing", "mail"];
    private static readonly string[] Keys = ["pool", "host", "zone", "token", "limit"];
    private static readonly string[] Values = ["1", "1.10", "off", "db-prod", "a b", "值"];

    public static TheoryData<string, int> Runs =>
        [
            .. from kind in (string[])["spring", "nacos1", "nacos2", "nacos3", "apollo", "consul"]
            from seed in Enumerable.Range(1, Tier.IsLong ? 20 : 1)
            select (kind, seed),
        ];

    [Theory]
    [MemberData(nameof(Runs))]
    public async Task Only_a_changed_server_fails_the_check(string kind, int seed)
    {
        var random = new Random(seed);
        var exported = new ReplayedSystem(kind, Applications.ToDictionary(static name => name, _ => KeysOf(random)));
        var running = exported;
        using var files = new TemporaryDirectory();
        foreach (var (name, text) in exported.Export())
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(files.Path, name))!);
            files.Write(name, text);
        }

        await using var old = await ReplayServer.StartAsync(request => Task.FromResult(running.Answer(request)));
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);

        await PlantAllAsync();
        Assert.Contains("No drafts", await host.CliAsync("config", "diff"), StringComparison.OrdinalIgnoreCase);
        await MigrateAsync("nothing", 0);
        await host.CliAsync("config", "publish", "--all", "-m", "moved");
        await PlantAllAsync("--dry-run");
        await MigrateAsync("nothing", 0, "--dry-run");
        await MigrateAsync("nothing", 0);

        async Task PlantAllAsync(params string[] more)
        {
            foreach (var (change, changed) in Changes(exported, random))
            {
                running = changed;
                await MigrateAsync(change, Differences, more);
            }

            running = exported;
        }

        async Task MigrateAsync(string change, int exitCode, params string[] more)
        {
            var start = new CliStart
            {
                Endpoint = host.Cluster.ClientUrl(0),
                Time = TimeProvider.System,
                Variables = new Dictionary<string, string> { [OldCredentials.UserVariable] = "ann:hunter" },
            };
            string[] migrate = ["migrate", "--from", exported.From, files.Path, "--timeout", "60s", "--show-values"];
            var run = await start.RunAsync([.. migrate, "--compare-with", old.Url.ToString(), .. more]);
            Assert.True(run.ExitCode == exitCode, $"Seed {seed}, {change} has changed: {run}");
            Assert.DoesNotMatch("hunter|not compared", run.Out + run.Error);
        }
    }

    private static Dictionary<string, string> KeysOf(Random random) =>
        new(random.GetItems(Keys, 3).Distinct().ToDictionary(static key => key, _ => random.GetItems(Values, 1)[0]))
        {
            ["password"] = $"hunter-{random.Next()}",
        };

    private static IEnumerable<(string, ReplayedSystem)> Changes(ReplayedSystem old, Random random)
    {
        var name = random.GetItems(Applications, 1)[0];
        var keys = old.Settings[name];
        var key = keys.Keys.ElementAt(random.Next(keys.Count - 1));
        var withName = old with { Settings = new(old.Settings) { ["late"] = keys } };

        yield return ("a value", With(new(keys) { [key] = $"{keys[key]}0" }));
        yield return ("a secret", With(new(keys) { ["password"] = "hunter-rotated" }));
        yield return ("a new key", With(new(keys) { ["late"] = "1" }));
        yield return ("a lost key", With(keys.Where(one => one.Key != key).ToDictionary()));
        yield return ("a lost name", old with { Settings = old.Settings.Where(one => one.Key != name).ToDictionary() });
        yield return old.From == "spring"
            ? ("the commit", withName with { Commit = new('b', 40) })
            : ("a namespace", old with { HasOtherNamespace = true });
        if (old.From is "nacos" or "consul")
        {
            yield return ("a new name", withName);
        }

        if (old.From == "nacos")
        {
            yield return ("a type", old with { Type = "text" });
            yield return ("the first instance", old with { Offline = 0 });
            yield return ("the last instance", old with { Offline = ReplayedSystem.Services - 1 });
            yield return ("a persistent instance", old with { Persistent = random.Next(ReplayedSystem.Services) });
        }

        ReplayedSystem With(Dictionary<string, string> changed) =>
            old with
            {
                Settings = new(old.Settings) { [name] = changed },
            };
    }
}
