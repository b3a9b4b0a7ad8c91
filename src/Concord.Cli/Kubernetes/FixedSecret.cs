using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>Writes the Secret that a manifest names. Kubernetes deletes it with its owner.</summary>
internal sealed class FixedSecret(KubernetesApi api, NamespaceGrant space)
{
    /// <summary>Copies the values from the Secret of a version, which works while Concord is down.</summary>
    public async Task CopyAsync(Workload workload, FixedContent content, StoredSecret? stored, CancellationToken stop)
    {
        // A list needs no right beyond those of the watch.
        var path = space.PathOf($"secrets?fieldSelector=metadata.name%3D{content.Source.Secret}");
        var source = (await api.SendAsync(HttpMethod.Get, path, null, stop)).Items("items").FirstOrDefault()
            ?? throw new KubernetesException(null, $"The Secret {content.Source.Secret} is gone.");
        var keys = content.Source.File is null ? content.KeyList.Split(' ') : [SecretReference.FileKey];
        var data = source["data"]?.AsObject().IntersectBy(keys, static one => one.Key) ?? [];
        await WriteAsync(workload, content.Source.Secret, "data", data, stored, stop, content.Stamp);
    }

    /// <param name="field"><c>data</c> for values in base64, or <c>stringData</c>.</param>
    /// <param name="stored">The present one. A Secret that the sync did not make is never overwritten.</param>
    public Task WriteAsync(
        Workload workload,
        string source,
        string field,
        IEnumerable<KeyValuePair<string, JsonNode?>> data,
        StoredSecret? stored,
        CancellationToken stop,
        string stamp = ""
    )
    {
        var options = workload.Options!;
        var metadata = SettingsSecret.MetadataOf(options.Secret!, workload);
        metadata["annotations"] = new JsonObject { [StoredSecret.SourceAnnotation] = source };
        if (stamp != "")
        {
            metadata["annotations"]![StoredSecret.StampAnnotation] = stamp;
        }

        metadata["resourceVersion"] = stored?.ResourceVersion;
        var secret = new JsonObject
        {
            ["metadata"] = metadata,
            [field] = new JsonObject(
                data.Select(one => KeyValuePair.Create(options.FileName ?? one.Key, one.Value?.DeepClone()))
            ),
        };
        return stored is null
            ? api.SendAsync(HttpMethod.Post, space.PathOf("secrets"), secret, stop)
            : api.SendAsync(HttpMethod.Put, space.PathOf($"secrets/{options.Secret}"), secret, stop);
    }
}
