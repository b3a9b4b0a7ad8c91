using System.Text.Json.Nodes;

namespace Concord.Tests.Compatible;

/// <summary>Pod specs that read the fixed Secret in all ways. The few names are chosen to collide.</summary>
internal sealed class RandomManifest(Random random)
{
    public const string Fixed = "fixed";
    public const string Other = "other";

    public static readonly string[] Keys = ["A", "B", "DB_A"];

    private static readonly string[] Names = [.. Keys, "DB_B", "Own"];
    private static readonly string[] Prefixes = ["", "", "DB_", "X"];

    /// <summary>The container <c>main</c> always reads the fixed Secret.</summary>
    public JsonNode Next() =>
        new JsonObject
        {
            ["initContainers"] = new JsonArray(Container("init", reads: OneIn(3))),
            ["containers"] = new JsonArray(Container("proxy", reads: OneIn(4)), Container("main", reads: true)),
            ["volumes"] = JsonNode.Parse(
                $$"""
                [{ "name": "plain", "secret": { "secretName": "{{Fixed}}" } },
                 { "name": "projected", "projected": { "sources": [{ "secret": { "name": "{{Fixed}}" } }] } },
                 { "name": "other", "secret": { "secretName": "{{Other}}" } }]
                """
            ),
        };

    private JsonObject Container(string name, bool reads)
    {
        List<JsonNode> sources = [.. Some(1, () => Source("configMapRef", Other))];
        var names = Names.ToArray();
        random.Shuffle(names);
        List<JsonNode> entries = [.. names.Take(random.Next(3)).Select(one => Entry(one, reads))];
        List<JsonNode> mounts = [.. Some(1, static () => Mount("other"))];
        switch (reads ? random.Next(14) : -1)
        {
            case 0:
                mounts.Add(Mount(Pick(["plain", "projected"])));
                break;
            case 1:
                entries.Add(KeyEntry("Renamed", Fixed));
                break;
            case > 1:
                sources.AddRange([Source("secretRef", Fixed), .. Some(1, () => Source("secretRef", Fixed))]);
                sources.AddRange(OneIn(6) ? [Source("secretRef", Other)] : []);
                break;
        }

        return new()
        {
            ["name"] = name,
            ["envFrom"] = new JsonArray([.. sources]),
            ["env"] = new JsonArray([.. entries]),
            ["volumeMounts"] = new JsonArray([.. mounts]),
        };
    }

    private static JsonObject Mount(string volume) => new() { ["name"] = volume, ["mountPath"] = $"/{volume}" };

    private JsonObject Source(string kind, string name) =>
        new()
        {
            [kind] = new JsonObject { ["name"] = name, ["optional"] = OneIn(8) },
            ["prefix"] = Pick(Prefixes),
        };

    private JsonObject Entry(string name, bool reads) =>
        random.Next(10) switch
        {
            0 when reads => KeyEntry(name, Fixed),
            1 => KeyEntry(name, Other),
            < 6 => new() { ["name"] = name, ["value"] = $"with $({Pick(Names)})" },
            _ => new() { ["name"] = name, ["value"] = "own" },
        };

    /// <summary>The other Secret has only the key B.</summary>
    private JsonObject KeyEntry(string name, string secret)
    {
        var key = Pick(Keys);
        var source = new JsonObject
        {
            ["name"] = secret,
            ["key"] = key,
            ["optional"] = secret == Other ? key != "B" : OneIn(2),
        };
        return new()
        {
            ["name"] = name,
            ["valueFrom"] = new JsonObject { ["secretKeyRef"] = source },
        };
    }

    private IEnumerable<JsonNode> Some(int most, Func<JsonNode> make) =>
        Enumerable.Range(0, random.Next(most + 1)).Select(_ => make());

    private string Pick(string[] choices) => choices[random.Next(choices.Length)];

    private bool OneIn(int count) => random.Next(count) == 0;
}
