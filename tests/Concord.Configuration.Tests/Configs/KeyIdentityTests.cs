using System.Text.Json.Nodes;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Mvcc;

namespace Concord.Tests.Configs;

/// <summary>A key means the same in every format, spelling and layer.</summary>
public sealed class KeyIdentityTests
{
    private static readonly string[] Names = ["server", "Http", "db", "maxSize", "port", "Level", "x1"];

    [Theory]
    [InlineData("server: {port: 80, host: a}", "server.port: 8443", """{"server":{"host":"a","port":8443}}""")]
    [InlineData("server.port: 80", "server: {port: 8443}", """{"server.port":8443}""")]
    [InlineData("a.b: {c: 1, d: 2}", "a: {b.c: 3, e: 4}", """{"a":{"e":4},"a.b":{"c":3,"d":2}}""")]
    [InlineData("db: {pool: {size: 1}}", "db.pool: {wait: 2}", """{"db":{"pool":{"size":1,"wait":2}}}""")]
    [InlineData("http: {timeout: 2, tries: 3}", "Http: {Timeout: 9}", """{"http":{"timeout":9,"tries":3}}""")]
    [InlineData("log: {a: {b: {c: 1}}}", "log: {a.b: 2}", """{"log":{"a":{"b":{"c":1}},"a.b":2}}""")]
    [InlineData("a: {b: 1}", "{a.b: 2, a: {b: 3}}", """{"a":{"b":3},"a.b":2}""")]
    [InlineData("db: {host: a}", "db:\n  # host: b\n", """{"db":{"host":"a"}}""")]
    [InlineData("db: [a]", "db:\n  # - b\n", """{"db":["a"]}""")]
    [InlineData("db: {host: a}", "db: null", """{"db":null}""")]
    [InlineData("db: a", "db:", """{"db":null}""")]
    [InlineData("s: [{a: 1, b: 2}, {a: 3}]", "s: {0: {b: 4}, 2: 5}", """{"s":[{"a":1,"b":4},{"a":3},5]}""")]
    [InlineData("s: [a, b]", "s: {3: c}", """{"s":{"0":"a","1":"b","3":"c"}}""")]
    [InlineData("s: [a, b]", "s: [c]", """{"s":["c"]}""")]
    [InlineData("s: [a, b]", "s: {name: c}", """{"s":{"name":"c"}}""")]
    [InlineData("q: {'p:read': 1, 'p:write': 2}", "q: {p: {read: 3}}", """{"q":{"p:read":3,"p:write":2}}""")]
    [InlineData("{'a:b:c': {d: 1}, a: {e: 2}}", "{}", """{"a":{"e":2},"a:b:c":{"d":1}}""")]
    [InlineData(
        "{a: false, n: 1.50}",
        "{b: '${a}', c: '${b}', m: '${n}'}",
        """{"a":false,"b":false,"c":false,"m":1.50,"n":1.50}"""
    )]
    [InlineData(
        "{a: null, n: 1, s: '2'}",
        "{b: '${a}', m: '${n}${n}', t: '${s}'}",
        """{"a":null,"b":null,"m":"11","n":1,"s":"2","t":"2"}"""
    )]
    [InlineData("{p: {eu: 1}, z: eu}", "b: '${p:${z}}'", """{"b":1,"p":{"eu":1},"z":"eu"}""")]
    public void Two_layers_give_what_their_authors_meant(string lower, string upper, string expected)
    {
        foreach (var isImported in (bool[])[false, true])
        {
            var view = View(new(ConfigFormat.Yaml, lower), new(ConfigFormat.Yaml, upper), isImported);

            Assert.Equal(expected, Json(view));
            Assert.Equal(
                Flat(new(ConfigFormat.Json, expected)),
                view.Settings.Select(static one => (one.Key, one.Value))
            );
        }
    }

    [Fact]
    public void A_colon_at_the_top_of_json_separates_as_in_dotnet()
    {
        var view = View(new(ConfigFormat.Json, """{"Log:Level": 1}"""), new(ConfigFormat.Env, "Db__Port=2"), false);

        Assert.Equal("""{"Db":{"Port":"2"},"Log":{"Level":1}}""", Json(view));
    }

    [Fact]
    public void Every_format_and_spelling_gives_the_same_settings()
    {
        for (var seed = 0; seed < 150; seed++)
        {
            var random = new Random(seed);
            var defaults = Enumerable
                .Range(0, 8)
                .Select(_ => string.Join(':', random.GetItems(Names, 3)))
                .Distinct()
                .ToDictionary(static key => key, _ => $"d{random.Next(99)}");
            var overrides = defaults
                .Keys.Where(_ => random.Next(2) == 0)
                .ToDictionary(static key => key, static _ => "new");
            var lower = Write(defaults, random.GetItems(Formats, 1)[0], random, isRespelled: false);
            var expected = Write(overrides.UnionBy(defaults, static one => one.Key), ConfigFormat.Json, random, false);
            foreach (var format in Formats)
            {
                var view = View(lower, Write(overrides, format, random, isRespelled: true), seed % 2 == 0);

                var want = string.Join(' ', Flat(expected));
                Assert.Equal(
                    (seed, want),
                    (seed, string.Join(' ', view.Settings.Select(static one => (one.Key, one.Value))))
                );
                foreach (var output in (ConfigFormat[])[ConfigFormat.Json, ConfigFormat.Yaml, ConfigFormat.Properties])
                {
                    Assert.Equal(
                        (seed, want),
                        (seed, string.Join(' ', Flat(new(output, ViewRenderer.Render(view, output)))))
                    );
                }

                Assert.Equal((seed, Json(View(expected, new(ConfigFormat.Json, ""), false))), (seed, Json(view)));
            }
        }
    }

    [Theory]
    [InlineData("hosts[1]=x", "hosts:0=a hosts:1=x hosts:2=c level:org.shop=INFO")]
    [InlineData("Hosts:3=d", "hosts:0=a hosts:1=b hosts:2=c hosts:3=d level:org.shop=INFO")]
    [InlineData("hosts=[x]", "hosts:0=x level:org.shop=INFO")]
    [InlineData("level.org.shop=WARN", "hosts:0=a hosts:1=b hosts:2=c level:org.shop=WARN")]
    public async Task A_typed_key_changes_that_key_alone(string edit, string expected)
    {
        foreach (var path in (string[])["shop/default", "shop/prod"])
        {
            await using var centre = new ConfigCentre();
            await centre.PutAsync("shop/default", ConfigFormat.Yaml, "hosts: [a, b, c]\nlevel:\n  org.shop: INFO\n");

            await EditAsync(centre, path, edit);

            await centre.PublishAsync([.. ((string[])["shop/default", path]).Distinct()]);
            Assert.Equal(expected, centre.Settings("shop", "prod"));
        }
    }

    [Fact]
    public async Task A_list_is_not_copied_from_the_draft_of_a_colleague()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/default", "hosts[0]=a\nhosts[1]=b");
        await centre.PutAsync("shop/default", ConfigFormat.Properties, "hosts[0]=a\nhosts[1]=unfinished", "bob");

        await EditAsync(centre, "shop/prod", "hosts:0=x");

        await centre.PublishAsync("shop/prod");
        Assert.Equal("hosts:0=x hosts:1=b", centre.Settings("shop", "prod"));
    }

    [Theory]
    [InlineData("shop/default", "db.main.password")]
    [InlineData("shop/prod", "db.main.password")]
    [InlineData("shop/prod", "db:main:password")]
    public async Task A_secret_stays_secret_in_another_spelling(string path, string key)
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("shop/default", ConfigFormat.Yaml, "db:\n  main.password: first\n");
        await centre.PutSecretAsync("shop/default", "db.main.password", "first");
        await centre.PublishAsync("shop/default");

        var draft = await EditAsync(centre, path, $"{key}=second");

        Assert.DoesNotContain("second", draft.Record.Content, StringComparison.Ordinal);
        await centre.PublishAsync(path);
        Assert.Equal("db:main.password", Assert.Single(centre.View("shop", "prod").Settings).Key);
    }

    private static ConfigFormat[] Formats => [.. Enum.GetValues<ConfigFormat>().Except([ConfigFormat.Text])];

    private static Task<StoredDraft> EditAsync(ConfigCentre centre, string path, string edit) =>
        centre.Drafts.EditAsync(
            ConfigCentre.Path(path),
            [new(edit.Split('=')[0], edit.Split('=')[1])],
            [],
            null,
            "ann",
            default
        );

    /// <summary>A view with imports is stacked where it can be, and any other is merged.</summary>
    private static ResolvedView View(ConfigDocument lower, ConfigDocument upper, bool isImported)
    {
        var state = new ConfigState(new KeySpace().View, new(), ConfigRights.Everything).With([
            new(ConfigCentre.Path(isImported ? "shared/default" : "shop/default"), lower),
            new(ConfigCentre.Path("shop/prod/imports"), new(ConfigFormat.Text, isImported ? "shared" : "")),
            new(ConfigCentre.Path("shop/prod"), upper),
        ]);
        return ResolvedView.Of(state, ConfigCentre.Key("shop", "prod"));
    }

    private static string Json(ResolvedView view) =>
        JsonNode.Parse(ViewRenderer.Render(view, ConfigFormat.Json))!.ToJsonString();

    private static IEnumerable<(string, string)> Flat(ConfigDocument document) =>
        FlatSettings.Of(document.Parse("")).Select(static one => (one.Key, one.Value.Text));

    private static ConfigDocument Write(
        IEnumerable<KeyValuePair<string, string>> settings,
        ConfigFormat format,
        Random random,
        bool isRespelled
    )
    {
        var lines = settings.Select(one => (Names: Spelled(one.Key.Split(':')), one.Value)).ToList();
        return new(
            format,
            format switch
            {
                ConfigFormat.Json or ConfigFormat.Yaml => Nested(lines),
                ConfigFormat.Xml => $"<c>{Elements(lines)}</c>",
                ConfigFormat.Toml => Lines(static (names, value) => $"\"{string.Join("\".\"", names)}\" = \"{value}\""),
                ConfigFormat.Properties => Lines(static (names, value) => $"{string.Join('.', names)}={value}"),
                ConfigFormat.Env => Lines(static (names, value) => $"{string.Join("__", names)}={value}"),
                _ => Lines(static (names, value) => $"{string.Join(':', names)}={value}"),
            }
        );

        string[] Spelled(string[] names) =>
            !isRespelled
                ? names
                : string.Concat(
                        names.Select(
                            (name, at) =>
                                (at == 0 ? "" : random.GetItems([":", "."], 1)[0])
                                + random.GetItems([name, name.ToUpperInvariant(), name.ToLowerInvariant()], 1)[0]
                        )
                    )
                    .Split(':');

        string Lines(Func<string[], string, string> line) =>
            string.Join('\n', lines.Select(one => line(one.Names, one.Value)));

        static string Nested(List<(string[] Names, string Value)> group) =>
            group is [([], var value)]
                ? $"\"{value}\""
                : "{"
                    + string.Join(", ", Members(group).Select(static one => $"\"{one.Name}\": {Nested(one.Inner)}"))
                    + "}";

        static string Elements(List<(string[] Names, string Value)> group) =>
            group is [([], var value)]
                ? value
                : string.Concat(Members(group).Select(static one => $"<{one.Name}>{Elements(one.Inner)}</{one.Name}>"));

        static IEnumerable<(string Name, List<(string[] Names, string Value)> Inner)> Members(
            List<(string[] Names, string Value)> group
        ) =>
            group
                .GroupBy(static one => one.Names[0], StringComparer.OrdinalIgnoreCase)
                .Select(static same => (same.Key, same.Select(static one => (one.Names[1..], one.Value)).ToList()));
    }
}
