using System.Collections.Immutable;
using System.Net;
using System.Text.Json.Nodes;
using Concord.Client.Connection;

namespace Concord.Cli.Kubernetes;

/// <summary>Follows one collection with a list and a watch.</summary>
/// <param name="summarize">What to keep of an object. Null leaves it out.</param>
/// <param name="isOptional">The collection counts as empty while the Role forbids it.</param>
internal sealed class ResourceCache<T>(
    KubernetesApi api,
    string path,
    Func<JsonNode, T?> summarize,
    bool isOptional = false
)
    where T : class
{
    private static readonly TimeSpan ForbiddenPause = TimeSpan.FromMinutes(1);

    private volatile ImmutableDictionary<string, T>? _items;

    /// <summary>By name. Null while the collection cannot be followed, so that nobody acts on old data.</summary>
    public ImmutableDictionary<string, T>? Items => _items;

    public async Task FollowAsync(Action<string> warn, TimeProvider time, CancellationToken stop)
    {
        var (failures, version, isForbidden) = (0, "", false);
        while (true)
        {
            try
            {
                if (_items is null || isForbidden)
                {
                    var listed = ImmutableDictionary<string, T>.Empty;
                    await foreach (var page in api.PagesAsync(path, stop))
                    {
                        listed = page.Items("items").Aggregate(listed, (all, item) => With(all, item, summarize(item)));
                        version = page["metadata"].Text("resourceVersion");
                    }

                    (_items, isForbidden) = (listed, false);
                }

                await api.WatchAsync(path, version, Apply, stop);
            }
            catch (KubernetesException error) when (isOptional && error.Status == HttpStatusCode.Forbidden)
            {
                if (!isForbidden)
                {
                    warn($"{path} get no settings. Update the sync's Role. {error.Message}");
                }

                (_items, isForbidden) = (ImmutableDictionary<string, T>.Empty, true);
                await Task.Delay(ForbiddenPause, time, stop);
            }
            catch (KubernetesException error)
            {
                (_items, failures) = (null, failures + 1);
                // An expired watch is routine.
                if (error.Status != HttpStatusCode.Gone)
                {
                    warn($"Cannot follow {path}. {error.Message}");
                }
            }

            await Task.Delay(Backoff.Wait(failures, 1, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(10)), time, stop);
        }

        void Apply(string type, JsonNode item)
        {
            (failures, version) = (0, item["metadata"].Text("resourceVersion"));
            if (type != "BOOKMARK")
            {
                _items = With(_items!, item, type == "DELETED" ? null : summarize(item));
            }
        }
    }

    private static ImmutableDictionary<string, T> With(ImmutableDictionary<string, T> all, JsonNode item, T? summary)
    {
        var name = item["metadata"].Text("name");
        return summary is null ? all.Remove(name) : all.SetItem(name, summary);
    }
}
