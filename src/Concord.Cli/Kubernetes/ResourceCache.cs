using System.Collections.Immutable;
using System.Net;
using System.Text.Json.Nodes;
using Concord.Client.Connection;

namespace Concord.Cli.Kubernetes;

/// <summary>Follows one collection with a list and a watch.</summary>
/// <param name="summarize">What to keep of an object. Null leaves it out.</param>
internal sealed class ResourceCache<T>(KubernetesApi api, string path, Func<JsonNode, T?> summarize)
    where T : class
{
    private volatile ImmutableDictionary<string, T>? _items;

    /// <summary>By name. Null while the collection cannot be followed, so that nobody acts on old data.</summary>
    public ImmutableDictionary<string, T>? Items => _items;

    public async Task FollowAsync(Action<string> warn, TimeProvider time, CancellationToken stop)
    {
        var (failures, version) = (0, "");
        while (true)
        {
            try
            {
                if (_items is null)
                {
                    var listed = ImmutableDictionary<string, T>.Empty;
                    await foreach (var page in api.PagesAsync(path, stop))
                    {
                        listed = page.Items("items").Aggregate(listed, (all, item) => With(all, item, summarize(item)));
                        version = page["metadata"].Text("resourceVersion");
                    }

                    _items = listed;
                }

                await api.WatchAsync(path, version, Apply, stop);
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
