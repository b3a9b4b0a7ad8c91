using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>Reads the objects of Kubernetes, which leaves out empty lists, empty texts and zeros.</summary>
internal static class JsonFields
{
    public static string Text(this JsonNode? node, string field) => (string?)node?[field] ?? "";

    public static long Number(this JsonNode? node, string field) => (long?)node?[field] ?? 0;

    public static IEnumerable<JsonNode> Items(this JsonNode? node, string field) =>
        node?[field]?.AsArray().OfType<JsonNode>() ?? [];
}
