using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Releases;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Tests.Configs;

/// <summary>Views that share their layers equal those of the full merge, and cost less.</summary>
public sealed class LayerStackTests
{
    private static readonly string[] Paths = ["shared/default", "shared/prod", "shop/default", "shop/prod"];
    private static readonly string[] Names = ["a", "a-b", "a0", "b", "c.d", "", "é", "😀", "\uE000"];
    private static readonly string[] Texts =
    [
        "1",
        "2",
        "b",
        "",
        "x\u0001",
        "${a}",
        "${B}-${g.a}",
        "${G__b}",
        "${a0:0}",
        "$${a}",
        "$${x ${b}",
        "$$${a}",
        "${c.d}",
        "(secret-0123456789ab)",
    ];

    [Fact]
    public async Task Random_layers_resolve_as_in_the_full_merge()
    {
        await using var centre = new ConfigCentre();
        var (key, stacked) = (ConfigCentre.Key("shop", "prod"), 0);
        for (var seed = 0; seed < 1_000; seed++)
        {
            var random = new Random(seed);
            var state = Plan(centre, [.. Paths.Select(_ => Group(random, 2).ToJsonString())]);

            var view = ResolvedView.Of(state, key);
            var plain = ResolvedView.Of(state, key, withoutHidden: true);

            Assert.Empty(plain.SharedLayers);
            Assert.Equal(Describe(plain), Describe(view));
            Assert.Equal(Describe(plain.Hiding(IsOwn)), Describe(view.Hiding(IsOwn)));
            Assert.Equal((seed, PlainVersion(plain)), (seed, view.Version));
            Assert.Equal(view.Settings, Enumerable.Range(0, view.Settings.Count).Select(i => view.Settings[i]));
            Assert.Equal(view.Settings.Where(HasMask), view.Settings.Masked);
            stacked += Math.Sign(view.SharedLayers.Count);

            IEnumerable<(int, object)> Describe(ResolvedView one) =>
                one
                    .Settings.Cast<object>()
                    .Concat(one.Problems)
                    .Concat(FlatSettings.Of(one.Tree).Cast<object>())
                    .Select(part => (seed, part));
        }

        Assert.InRange(stacked, 150, 950);

        static bool IsOwn(ConfigPath path) => path.Application == "shop";

        static bool HasMask(ResolvedSetting one) => SecretMask.IsIn(one.Value) || SecretMask.IsIn(one.Raw.Text);
    }

    /// <summary>A release without such a sign is not checked for roles that it locks out.</summary>
    [Fact]
    public async Task A_view_gets_secrets_from_a_further_layer_only_if_the_change_shows_a_sign()
    {
        await using var centre = new ConfigCentre();
        var (withoutSign, withNewSecret) = (0, 0);
        for (var seed = 0; seed < 3_000; seed++)
        {
            var random = new Random(seed);
            var layers = Array.ConvertAll(Paths, _ => Group(random, 1));
            var (before, changed) = (Documents(), random.Next(Paths.Length));
            Change(layers[changed], random);
            var after = Documents();
            if (IsMalformed(before[changed]) || IsMalformed(after[changed]))
            {
                continue;
            }

            var change = new DocumentChange(
                ConfigCentre.Path(Paths[changed]),
                1,
                new(ConfigFormat.Json, before[changed]),
                new(ConfigFormat.Json, after[changed])
            );
            var keys = KeyDiff.Of(change.Path, change.Before, change.After);
            var hasSign = HarmSigns.MayAddSecret(change, keys, reachesSecrets: true);
            var isNew = SecretLayers(after).Except(SecretLayers(before)).Any();

            Assert.True(hasSign || !isNew, $"Seed {seed}: {string.Join('\n', [.. before, after[changed]])}");
            (withoutSign, withNewSecret) = (withoutSign + (hasSign ? 0 : 1), withNewSecret + (isNew ? 1 : 0));

            // Long lists end with a secret. No two documents have the same mask.
            string[] Documents() =>
                [
                    .. layers.Select(
                        static (one, i) =>
                            one.ToJsonString()
                                .Replace("[0,1]", "[0,\"(secret-0123456789ab)\"]", StringComparison.Ordinal)
                                .Replace("ab)", $"a{i})", StringComparison.Ordinal)
                    ),
                ];
        }

        Assert.InRange(withoutSign, 200, 3_000);
        Assert.InRange(withNewSecret, 30, 3_000);

        static void Change(JsonObject layer, Random random)
        {
            if (layer.FirstOrDefault(static one => one.Value is JsonArray { Count: 1 }).Key is { } list)
            {
                layer[list] = new JsonObject { ["0"] = 0 };
                return;
            }

            foreach (var (name, value) in Group(random, 1).OrderBy(_ => random.Next()).Take(1))
            {
                var known = layer.FirstOrDefault(one => KeyText.Identity.Equals(one.Key, name)).Key;
                layer[known ?? name] = value?.DeepClone();
            }
        }

        static bool IsMalformed(string json) =>
            Record.Exception(() => new ConfigDocument(ConfigFormat.Json, json).Parse("")) is ConfigException;

        IEnumerable<ConfigPath> SecretLayers(string[] documents) =>
            ViewSecrets.Of(ResolvedView.Of(Plan(centre, documents), ConfigCentre.Key("shop", "prod")))?.Sources ?? [];
    }

    [Fact]
    public void A_flattened_layer_is_charged_once_and_until_its_document_is_replaced()
    {
        var (cache, path) = (new DocumentCache(), ConfigCentre.Path("shared/prod"));
        var document = new ConfigDocument(ConfigFormat.Json, "{}");
        var tree = cache.Get(path, 1, () => document);

        cache.Attach((path, false), new(""), "of another tree", 1);
        cache.Attach((path, false), tree, "too large", 1L << 40);
        cache.Attach((path, false), tree, "flattened", 100);
        cache.Attach((path, false), tree, "again", 1_000);

        Assert.Equal(100, cache.AttachedBytes);
        cache.Get(path, 2, () => document);
        Assert.Equal(0, cache.AttachedBytes);
    }

    [Fact]
    public async Task The_changes_since_each_recent_version_are_exact()
    {
        await using var centre = new ConfigCentre();
        var random = new Random(1);

        // All deltas together may have the size of the view, so it has a long value that never changes.
        string[] documents = [$$"""{"long": "{{new string('x', 10_000)}}"}""", "{}", "{}", "{}"];
        var views = new List<ResolvedView> { Resolve() };
        var published = PublishedView.First(views[0], 0);
        for (var step = 1; step < 300; step++)
        {
            documents[random.Next(1, 4)] = Group(random, 1).ToJsonString();
            var view = Resolve();
            published = published.Next(view, step, null);
            foreach (var earlier in views.TakeLast(8))
            {
                var changes = Assert.IsType<WatchEvent.Delta>(published.From(earlier.Version)).Changes;
                Assert.Equal(Seen(view.Settings).Except(Seen(earlier.Settings)), Seen(changes.Set));
                Assert.Equal(
                    earlier.Settings.Select(one => one.Key).Except(view.Settings.Select(one => one.Key)),
                    changes.Removed
                );
            }

            views.Add(view);
        }

        ResolvedView Resolve() => ResolvedView.Of(Plan(centre, documents), ConfigCentre.Key("shop", "prod"));

        static IEnumerable<(string, string, bool)> Seen(IEnumerable<ResolvedSetting> settings) =>
            settings.Select(static one => (one.Key, one.Value, one.IsNull));
    }

    [Fact]
    public async Task An_importer_neither_copies_the_imported_keys_nor_is_charged_for_their_structure()
    {
        await using var centre = new ConfigCentre();
        var keys = string.Concat(Enumerable.Range(0, 5_000).Select(static i => $"k{i}={i}\n"));
        await centre.ReleaseAsync("shared/prod", keys + "url=${k7}");
        var (budget, connection, charged) = (new MemoryBudget(1 << 30), new MuteConnection(), new List<long>());
        foreach (var (number, application) in ((string[])["a", "b"]).Index())
        {
            await centre.PutAsync($"{application}/prod/imports", ConfigFormat.Text, "shared");
            await centre.ReleaseAsync($"{application}/prod", $"k7={application}");
            await centre
                .ReaderFor(budget, "here")
                .SubscribeAsync(
                    connection,
                    number,
                    new(ConfigCentre.Key(application, "prod")),
                    ResumePoint.Nothing,
                    TestContext.Current.CancellationToken
                );
            charged.Add(budget.Used);
        }

        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.NotEmpty(centre.View("b", "prod").Version);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 50_000);
        Assert.InRange(charged[1] - charged[0], 1, charged[0] / 10);
        connection.Subscriptions.ToList().ForEach(one => centre.Hub.Unsubscribe(one));
        Assert.Equal(0, budget.Used);
    }

    private static ConfigState Plan(ConfigCentre centre, string[] documents) =>
        centre
            .Store.State()
            .With(
                Paths
                    .Zip(documents, static (path, json) =>
                        new PlannedChange(ConfigCentre.Path(path), new(ConfigFormat.Json, json))
                    )
                    .Append(new(ConfigCentre.Path("shop/prod/imports"), new(ConfigFormat.Text, "shared")))
            );

    /// <summary>Layers mostly agree on which names are groups, and on their spelling.</summary>
    private static JsonObject Group(Random random, int depth)
    {
        var group = new JsonObject();
        foreach (var name in Names.Concat(depth > 0 ? ["g", "g-h"] : []).Where(_ => random.Next(5) < 2))
        {
            var isGroup = name.StartsWith('g') != (random.Next(60) == 0);
            group[random.Next(15) == 0 ? name.ToUpperInvariant() : name] = isGroup
                ? Group(random, depth - 1)
                : random.Next(200) switch
                {
                    0 => "${${a}}",
                    1 => "${a",
                    < 20 => null,
                    < 50 => new JsonArray([.. Enumerable.Range(0, random.Next(3)).Select(static i => (JsonNode)i)]),
                    _ => (JsonNode?)Texts[random.Next(Texts.Length)],
                };
        }

        if (random.Next(10) == 0)
        {
            group["b:below"] = "a value may have children";
        }

        return group;
    }

    /// <summary>The version as released servers compute it. Clients resume with it at any member.</summary>
    private static string PlainVersion(ResolvedView view)
    {
        var nulls = view.Settings.Where(static one => one.IsNull).Select(static one => one.Key).ToList();
        return Hash(view.Settings.SelectMany(static one => (string[])[one.Key, one.Value]))[..16]
            + (nulls.Count == 0 ? "" : Hash(nulls)[..8]);

        static string Hash(IEnumerable<string> texts) =>
            Convert.ToHexStringLower(
                SHA256.HashData(
                    texts
                        .Select(Encoding.UTF8.GetBytes)
                        .SelectMany(static text => BitConverter.GetBytes(text.Length).Concat(text))
                        .ToArray()
                )
            );
    }
}
