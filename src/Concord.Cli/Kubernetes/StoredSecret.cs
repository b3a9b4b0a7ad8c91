using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>What the sync keeps of one of its Secrets.</summary>
/// <param name="KeyList">Sorted, with spaces. One string is several times smaller than an array.</param>
/// <param name="Owner">The uid of its workload.</param>
/// <param name="Source">For a fixed Secret, the version from which it has its values.</param>
internal sealed record StoredSecret(
    string Uid,
    string KeyList,
    string ResourceVersion = "",
    string Owner = "",
    string Source = ""
)
{
    public const string SourceAnnotation = WorkloadOptions.Domain + "source";

    public static StoredSecret Of(JsonNode secret)
    {
        var metadata = secret["metadata"];
        return new(
            metadata.Text("uid"),
            ListOf(secret["data"]?.AsObject().Select(static one => one.Key) ?? []),
            metadata.Text("resourceVersion"),
            metadata.Items("ownerReferences").FirstOrDefault().Text("uid"),
            (metadata?["annotations"]).Text(SourceAnnotation)
        );
    }

    public static string ListOf(IEnumerable<string> keys) => string.Join(' ', keys.Order(StringComparer.Ordinal));

    public string[] Keys() => KeyList.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
