using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>What the sync keeps of one of its Secrets.</summary>
/// <param name="KeyList">Sorted, with spaces. One string is several times smaller than an array.</param>
/// <param name="Owner">The uid of its workload.</param>
/// <param name="Source">For a fixed Secret, the version from which it has its values.</param>
/// <param name="Stamp">
/// It differs after each write in place. A container that starts meanwhile gets those values whatever its pod names,
/// so only pods with the present stamp are known to have <paramref name="Source"/>.
/// </param>
internal sealed record StoredSecret(
    string Uid,
    string KeyList,
    string ResourceVersion = "",
    string Owner = "",
    string Source = "",
    string Stamp = ""
)
{
    public const string SourceAnnotation = WorkloadOptions.Domain + "source";
    public const string StampAnnotation = WorkloadOptions.Domain + "stamp";

    public static StoredSecret Of(JsonNode secret)
    {
        var metadata = secret["metadata"];
        return new(
            metadata.Text("uid"),
            ListOf(secret["data"]?.AsObject().Select(static one => one.Key) ?? []),
            metadata.Text("resourceVersion"),
            metadata.Items("ownerReferences").FirstOrDefault().Text("uid"),
            (metadata?["annotations"]).Text(SourceAnnotation),
            (metadata?["annotations"]).Text(StampAnnotation)
        );
    }

    public static string ListOf(IEnumerable<string> keys) => string.Join(' ', keys.Order(StringComparer.Ordinal));

    public string[] Keys() => KeyList.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
