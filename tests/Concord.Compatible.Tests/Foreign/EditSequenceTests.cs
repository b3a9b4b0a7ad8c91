using System.Text;
using System.Text.Json;
using Concord.Api.Compatible;
using Concord.Tests.Configs;
using static Concord.Tests.Compatible.ClientModels;

namespace Concord.Tests.Compatible;

/// <summary>
/// After any edits of migrated data, an old client gets what the same edits would have given in the old system. The
/// model of that system is a map from its own keys to values. One rule is Concord's own: a service without a migrated
/// file has all shared files below its values, also those of a profile.
/// </summary>
public sealed class EditSequenceTests
{
    private const int Steps = 16;

    private static readonly Key[] Keys =
    [
        new("pool", "pool", "pool"),
        new("db:host", "db.host", "db/host"),
        new("db:port", "db.port", "db/port"),
        new("db:retry:max-count", "db.retry.max-count", "db/retry/max-count"),
        new("zones:0", "zones[0]", "zones/0"),
        new("lb:servers:0:url", "lb.servers[0].url", "lb/servers/0/url"),
        new("lb:servers:0:weight", "lb.servers[0].weight", "lb/servers/0/weight"),
        new("订单:上限", "订单.上限", "订单/上限"),
    ];

    /// <summary>These are only added. A migration would split their names at the dots.</summary>
    private static readonly Key[] Dotted =
    [
        new("backends:192.0.2.2", "backends.192.0.2.2", "backends/192.0.2.2"),
        new("backends:example.org", "backends.example.org", "backends/example.org"),
    ];

    private static readonly string[] Values = ["1", "50", "true", "db-prod", "a b", "值", "a: b # c"];

    public static TheoryData<string> Sources =>
        [
            "spring.yml",
            "spring.properties",
            "spring-shared.yml",
            "spring-shared-profile.yml",
            "spring-prod.yml",
            "nacos-prod.yml",
            "nacos.yml",
            "nacos.properties",
            "apollo",
            "consul",
        ];

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task An_old_client_gets_what_the_same_edits_gave_in_its_system(string source)
    {
        for (var seed = 0; seed < (Tier.IsLong ? 300 : 10); seed++)
        {
            var log = new List<string>();
            var error = await Record.ExceptionAsync(() => RunAsync(source, new(seed), log));
            Assert.True(error is null, $"seed {seed}: {string.Join(", ", log)}\n{error}");
        }
    }

    private static async Task RunAsync(string source, Random random, List<string> log)
    {
        await using var store = new MigratedStore();
        store.Asker = store.Asker with { Style = KeyStyle.Plain };
        var (drafts, stop) = (store.Centre.Drafts, TestContext.Current.CancellationToken);
        var migrated = Keys.Where(_ => random.Next(2) == 0)
            .Prepend(new("a:b", "a.b", "a.b"))
            .ToDictionary(static key => key, _ => Pick(Values));
        log.Add($"migrate {string.Join(' ', migrated.Keys.Select(static key => key.Own))}");
        await MigrateAsync(store, source, migrated);

        // Above a shared file or in a new profile, there is no document before the first edit.
        var isAbove = source.Contains('-', StringComparison.Ordinal);
        var shared = isAbove ? migrated : [];
        var published = isAbove ? [] : migrated;
        var draft = new Dictionary<Key, string>(published);
        var target = $"orders/{ProfileOf(source)}";
        var path = ConfigCentre.Path(target);
        for (var step = 1; step <= Steps; step++)
        {
            var (key, value, action) = (Pick([.. Keys, .. Dotted]), Pick(Values), random.Next(4));
            var canRemove = !key.Own.Contains(":0", StringComparison.Ordinal);
            if (action == 0 && draft.ContainsKey(key) && canRemove)
            {
                log.Add($"unset {key.Own}");
                await drafts.EditAsync(path, [], [key.Own], null, "ann", stop);
                draft.Remove(key);
            }
            else if (action == 1 && draft.GetValueOrDefault(key) != published.GetValueOrDefault(key) && canRemove)
            {
                log.Add($"revert {key.Own}");
                await drafts.RevertAsync(path, key.Own, "ann", null, stop);
                draft.Remove(key);
                if (published.TryGetValue(key, out var before))
                {
                    draft[key] = before;
                }
            }
            else
            {
                log.Add($"put {key.Own}={value}");
                await drafts.EditAsync(path, [new(key.Own, value)], [], null, "ann", stop, keepsLists: false);
                draft[key] = value;
            }

            if ((step == Steps || random.Next(4) == 0) && !draft.ToHashSet().SetEquals(published))
            {
                log.Add("publish");
                await store.Centre.PublishAsync(target);
                published = new(draft);
            }

            if (shared.Count == 0 || published.Count > 0)
            {
                Assert.Equal(
                    Sorted([Spelled(source, shared), Spelled(source, published)]),
                    Sorted(Read(store, source))
                );
            }
        }

        T Pick<T>(T[] items) => items[random.Next(items.Length)];
    }

    private static string ProfileOf(string source) =>
        source.Contains("-prod", StringComparison.Ordinal) ? "prod" : "default";

    private static string Sorted(IEnumerable<List<(string Key, string Value)>> sources) =>
        string.Join('\n', Bind(sources).Split('\n').Order(StringComparer.Ordinal));

    private static List<(string Key, string Value)> Spelled(string source, Dictionary<Key, string> values) =>
        [.. values.Select(one => (source == "consul" ? $"orders/{one.Key.Consul}" : one.Key.Java, one.Value))];

    private static async Task MigrateAsync(MigratedStore store, string source, Dictionary<Key, string> values)
    {
        var (items, extension) = (Spelled(source, values), Path.GetExtension(source));
        var text = string.Concat(
            items.Select(one => extension == ".yml" ? $"{one.Key}: \"{one.Value}\"\n" : $"{one.Key}={one.Value}\n")
        );
        var file = source switch
        {
            "consul" => (
                "kv.json",
                JsonSerializer.Serialize(
                    items.Select(static one => new { key = one.Key, value = Encoding.UTF8.GetBytes(one.Value) })
                )
            ),
            "apollo" => (
                "ann/orders/default/orders+default+application.properties",
                JsonSerializer.Serialize(items.Select(static one => new { key = one.Key, value = one.Value }))
            ),
            "spring-shared.yml" => ("application.yml", text),
            "spring-shared-profile.yml" => ("application-prod.yml", text),
            "nacos.yml" or "nacos-prod.yml" or "nacos.properties" => ($"DEFAULT_GROUP/orders{extension}", text),
            _ => ($"orders{extension}", text),
        };
        (string, string)[] others = source.Contains("shared", StringComparison.Ordinal)
            ? [("kafka.yml", "x: 1\n")]
            : [];
        await store.MigrateAsync(source.Split('.', '-')[0], new(), [file, .. others]);
    }

    private static IEnumerable<List<(string Key, string Value)>> Read(MigratedStore store, string source) =>
        source switch
        {
            "consul" => [store.Consul("orders/")],
            "apollo" => [KeysOf(store.Apollo("default", "orders", "application"))],
            "nacos.yml" or "nacos.properties" => Parse(store.Nacos("", $"orders{Path.GetExtension(source)}"), source),
            "nacos-prod.yml" =>
            [
                .. Parse(store.Nacos("", "orders.yml"), source),
                .. Parse(store.Nacos("", "orders-prod.yml"), source),
            ],
            _ => store
                .Spring("orders", source == "spring-shared-profile.yml" ? "prod" : ProfileOf(source))
                .EnumerateArray()
                .Reverse()
                .Select(static one => KeysOf(one.GetProperty("source"))),
        };

    /// <summary>One key as Concord, Java's systems and Consul spell it.</summary>
    private sealed record Key(string Own, string Java, string Consul);
}
