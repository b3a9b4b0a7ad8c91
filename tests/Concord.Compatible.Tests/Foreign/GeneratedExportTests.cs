using System.Text.Json;
using Concord.Migration.Planning;
using static Concord.Tests.Compatible.ClientModels;

namespace Concord.Tests.Compatible;

/// <summary>A model of each client merges once the files of an export, and once Concord's answers.</summary>
public sealed class GeneratedExportTests
{
    private const int SeedsPerPart = 250;

    private static readonly string[] Keys =
    [
        "pool",
        "db.host",
        "db.port",
        "db",
        "password",
        "chain[/**]",
        "chain[/login]",
        "limit./api/users",
        "ttl[user:info]",
        "redis:ttl",
        "level.com.shop",
        "level.com.shop.db",
        "hosts[a.example.com].port",
        "max-size",
        "maxSize",
        "Pool",
        "pages.404",
        "订单",
        "zones[0]",
    ];
    private static readonly string[] Values = ["1", "50", "true", "off", "db-prod", "${HOST:local}", "a b", "值"];
    private static readonly string[] Stems = ["application", "orders", "kafka"];
    private static readonly string[][] Profiles =
    [
        ["default"],
        ["prod"],
        ["dev"],
        ["test"],
        ["prod", "mysql"],
        ["mysql", "dev"],
    ];

    public static TheoryData<int> Parts => [.. Enumerable.Range(0, Tier.IsLong ? 40 : 1)];

    [Fact]
    public Task Each_client_binds_what_it_did_before() => RunAsync(first: 0, count: 32);

    [Theory]
    [SystemTest]
    [MemberData(nameof(Parts))]
    [LongTest("it runs 10,000 seeds")]
    public Task Each_client_binds_what_it_did_before_for_many_seeds(int part) =>
        RunAsync(part * SeedsPerPart, SeedsPerPart);

    private static async Task RunAsync(int first, int count)
    {
        var excused = new List<string>();
        for (var seed = first; seed < first + count; seed++)
        {
            await using var store = new MigratedStore();
            var (random, run) = (new Random(seed), new Run(store));
            var error = await Record.ExceptionAsync(() =>
                (seed % 4) switch
                {
                    0 => SpringAsync(run, random),
                    1 => NacosAsync(run, random),
                    2 => ApolloAsync(run, random),
                    _ => ConsulAsync(run, random),
                }
            );
            Assert.True(error is null, $"seed {seed}: {error}\n{string.Join('\n', run.Files)}");
            excused.AddRange(run.Excuse is { } excuse ? [$"seed {seed}: {excuse}"] : []);
        }

        // A report that names a difference for everything would pass too. In about 3 % of the seeds, two exports need
        // the same environment, which the report must name.
        Assert.True(excused.Count <= count / 15, string.Join('\n', excused));
    }

    private static async Task SpringAsync(Run run, Random random)
    {
        var files = SpringFiles(random);
        await run.MigrateAsync("spring", null, files);
        foreach (
            var (names, profiles) in from names in (string[])["orders", "orders,kafka", "other"]
            from profiles in Profiles
            select (names, profiles)
        )
        {
            // Spring Boot asks for the profile 'default' first.
            string[][] requests =
            [
                ["default"],
                profiles,
            ];
            var before = requests.SelectMany(asked =>
                from suffix in asked.Select(static one => $"-{one}").Prepend("")
                from stem in names.Split(',').Prepend("application")
                from name in (string[])[$"{stem}{suffix}.yml", $"{stem}{suffix}.properties"]
                from section in Parse(files.GetValueOrDefault(name), name)
                where Applies(section, asked)
                select section
            );
            var after = requests.SelectMany(asked =>
                run.Store.Spring(names, string.Join(',', asked))
                    .EnumerateArray()
                    .Reverse()
                    .Select(static one => KeysOf(one.GetProperty("source")))
            );
            run.Compare(Bind(before, profiles), Bind(after, profiles));
        }
    }

    private static async Task NacosAsync(Run run, Random random)
    {
        // The profile prod of the public namespace and the namespace prod need the same documents.
        var spaces = Shuffled(random, "", random.Next(20) == 0 ? "prod" : "live", "shop")
            .Take(2)
            .ToDictionary(static one => one, _ => SpringFiles(random));
        foreach (var (space, files) in spaces)
        {
            await run.MigrateAsync(
                "nacos",
                space is "" ? null : space,
                files.ToDictionary(static one => $"DEFAULT_GROUP/{one.Key}", static one => one.Value)
            );
        }

        foreach (
            var ((space, files), profiles) in from space in spaces
            from profiles in Profiles
            select (space, profiles)
        )
        {
            var dataIds = (
                from stem in Shuffled(random, Stems)
                from suffix in profiles.Select(static one => $"-{one}").Prepend("")
                from extension in (string[])[".yml", ".properties"]
                select stem + suffix + extension
            ).ToList();
            run.Compare(
                Bind(dataIds.SelectMany(id => Parse(files.GetValueOrDefault(id), id)), profiles),
                Bind(dataIds.SelectMany(id => Parse(run.Store.Nacos(space, id), id)), profiles)
            );
        }
    }

    private static async Task ApolloAsync(Run run, Random random)
    {
        string[] all =
        [
            "infra+default+ops",
            "infra+east+ops",
            "orders+default+ops",
            "orders+default+application",
            "orders+blue+application",
            "orders+east+application",
        ];
        var exports = Shuffled(random, "dev", "prod")
            .ToDictionary(
                static one => one,
                _ =>
                    all.Where(one => one == all[0] || random.Next(3) > 0)
                        .ToDictionary(static one => one, _ => Items(random))
            );
        foreach (var (environment, spaces) in exports)
        {
            var files = spaces.ToDictionary(
                one => $"ann/{one.Key.Split('+')[0]}/{environment}/{one.Key}.properties",
                static one =>
                    JsonSerializer.Serialize(
                        one.Value.Select(static item => new { key = item.Key, value = item.Value })
                    )
            );
            files["infra+ops.appnamespace.metadata"] = """{"name": "ops", "appId": "infra", "isPublic": true}""";
            await run.MigrateAsync("apollo", null, files);
        }

        foreach (var (environment, spaces) in exports)
        {
            foreach (
                var (name, cluster, centre) in from name in (string[])["application", "ops"]
                from cluster in (string[])["default", "blue"]
                from centre in (string?[])[null, "east"]
                select (name, cluster, centre)
            )
            {
                var before = new OrderedDictionary<string, string>();
                foreach (var appId in (string[])["infra", "orders"])
                {
                    var found = new[] { cluster == "default" ? null : cluster, centre, "default" }.Select(one =>
                        spaces.GetValueOrDefault($"{appId}+{one}+{name}")
                    );
                    found.FirstOrDefault(static one => one is not null)?.ForEach(item => before[item.Key] = item.Value);
                }

                run.Compare(
                    Bind([
                        [.. before.Select(static one => (one.Key, one.Value))],
                    ]),
                    Bind([KeysOf(run.Store.Apollo(environment, "orders", name, cluster, centre))])
                );
            }
        }
    }

    private static async Task ConsulAsync(Run run, Random random)
    {
        var (prefix, separator) = (
            random.GetItems(["config", "settings"], 1)[0],
            random.GetItems([",", "-", "::"], 1)[0]
        );
        var folders = (
            from stem in Stems
            from profile in (string[])["", separator + "prod", separator + "dev"]
            select $"{prefix}/{stem}{profile}"
        ).ToList();

        // Two datacenters with the same profile would need the same environment.
        var centres = Shuffled(random, "eu", "us")
            .ToDictionary(
                static one => one,
                centre =>
                    folders
                        .Where(one =>
                            one == folders[3]
                            || (
                                random.Next(2) > 0
                                && !one.EndsWith(centre == "eu" ? "dev" : "prod", StringComparison.Ordinal)
                            )
                        )
                        .SelectMany(Entries)
                        .ToList()
            );
        foreach (var (centre, entries) in centres)
        {
            var json = JsonSerializer.Serialize(
                entries.Select(static one => new
                {
                    key = one.Key,
                    value = System.Text.Encoding.UTF8.GetBytes(one.Value),
                })
            );
            await run.MigrateAsync("consul", centre, new() { ["kv.json"] = json }, prefix);
        }

        foreach (
            var ((centre, entries), folder) in from centre in centres
            from folder in folders
            select (centre, folder)
        )
        {
            var before = entries
                .Where(one => one.Key.StartsWith(folder, StringComparison.Ordinal))
                .OrderBy(static one => one.Key, StringComparer.Ordinal);
            run.Compare(
                Bind(before.SelectMany(Read), "prod"),
                Bind(run.Store.Consul(folder, centre).SelectMany(Read), "prod")
            );
        }

        IEnumerable<(string Key, string Value)> Entries(string folder) =>
            random.Next(3) switch
            {
                0 => [($"{folder}/data", "first: 1\n" + Text(random, ".yml", hasSections: true))],
                1 => [($"{folder}.yml", "first: 1\n" + Text(random, ".yml", hasSections: false))],
                _ => Items(random)
                    .Select(one =>
                        (
                            $"{folder}/"
                                + one.Key.Replace("./", "/", StringComparison.Ordinal)
                                    .Replace("db.", "db/", StringComparison.Ordinal),
                            one.Value
                        )
                    ),
            };

        static IEnumerable<List<(string, string)>> Read((string Key, string Value) entry) =>
            entry.Value.StartsWith("first", StringComparison.Ordinal)
                ? Parse(entry.Value, ".yml").Prepend([(entry.Key, "")])
                :
                [
                    [entry],
                ];
    }

    private static Dictionary<string, string> SpringFiles(Random random) =>
        (
            from stem in Stems
            from suffix in (string[])["", "-prod", "-dev", "-mysql"]
            from extension in (string[])[".yml", ".properties"]
            let name = stem + suffix + extension
            where name == "orders.yml" || random.Next(4) == 0
            select (name, Text(random, extension, hasSections: suffix.Length == 0 || random.Next(4) == 0))
        ).ToDictionary();

    private static string Text(Random random, string extension, bool hasSections)
    {
        var conditions = random.GetItems([.. Conditions.Keys, null], hasSections ? random.Next(3) : 0).Prepend(null);
        return string.Join(
            extension == ".yml" ? "---\n" : "#---\n",
            conditions.Select(condition =>
                string.Concat(Items(random).Concat(condition is null ? [] : [(OnProfile, condition)]).Select(Line))
            )
        );

        string Line((string Key, string Value) item) =>
            extension != ".yml" ? $"{item.Key.Replace(":", "\\:", StringComparison.Ordinal)}={item.Value}\n"
            : item.Key == "zones[0]" ? $"zones:\n  - {item.Value}\n  - last # why\n"
            : item.Key == "db.host" ? $"db.x:\n  host: {item.Value}\n"
            : item.Key == "chain[/**]" ? $"chain:\n  \"[/**]\": {item.Value}\n"
            : $"{item.Key}: {(item.Key == OnProfile ? $"'{item.Value}'" : item.Value)}\n";
    }

    private static List<(string Key, string Value)> Items(Random random) =>
        [.. random.GetItems(Keys, random.Next(1, 6)).Distinct().Select(key => (key, random.GetItems(Values, 1)[0]))];

    private static string[] Shuffled(Random random, params string[] items)
    {
        string[] copy = [.. items];
        random.Shuffle(copy);
        return copy;
    }

    private sealed class Run(MigratedStore store)
    {
        private readonly List<Difference> _named = [];

        public MigratedStore Store => store;

        public List<string> Files { get; } = [];

        public string? Excuse { get; private set; }

        public async Task MigrateAsync(
            string system,
            string? environment,
            Dictionary<string, string> files,
            string? prefix = null
        )
        {
            Files.AddRange(files.Select(one => $"== {environment} {one.Key}\n{one.Value}"));
            var options = new Migration.Model.MigrationOptions
            {
                Environment = environment,
                Prefix = prefix,
                Profiles = system == "apollo" ? [] : ["mysql"],
            };
            var plan = await store.MigrateAsync(system, options, files.Select(static one => (one.Key, one.Value)));
            _named.AddRange(plan.Differences.Where(one => one.Path.StartsWith($"{system}:", StringComparison.Ordinal)));
        }

        public void Compare(string before, string after)
        {
            Excuse ??= before == after ? null : string.Join(' ', _named.Take(1));
            Assert.True(before == after || _named.Count > 0, $"before:\n{before}\nafter:\n{after}");
        }
    }
}
