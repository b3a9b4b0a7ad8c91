using System.Runtime.CompilerServices;
using Concord.Http;
using Concord.Registry;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Registry.Views;

namespace Concord.Api.Compatible.Consul;

/// <summary>The blocking queries about services and their health.</summary>
internal sealed class ConsulCatalog(
    AdapterRegistry registry,
    RegistryStore server,
    RegistryHub hub,
    SharedAnswers answers
)
{
    /// <summary>Stands for a view in a shared answer, which must not keep it alive.</summary>
    private static readonly ConditionalWeakTable<ResolvedInstances, object> Versions = [];

    public Task ServicesAsync(HttpContext http)
    {
        var matches = ConsulQuery.Filter<CatalogBody>(http);
        return AnswerAsync(http, (instances, datacenter) =>
            ConsulJson.Of(
                instances
                    .Where(one => !http.Request.Query.ContainsKey("filter") || matches(one.CatalogEntry(datacenter)))
                    .GroupBy(static one => one.Service.Service)
                    .ToDictionary(
                        static service => service.Key,
                        static service => service.SelectMany(static one => one.Service.Tags).Distinct()
                    )
            )
        );
    }

    public Task ServiceAsync(HttpContext http) =>
        ListAsync(http, static (instances, datacenter) => instances.Select(one => one.CatalogEntry(datacenter)));

    public Task NodesAsync(HttpContext http) =>
        ListAsync(http, static (instances, datacenter) =>
            instances.DistinctBy(static one => one.Source.Node).Select(one => one.Node(datacenter))
        );

    /// <summary>A node exists while it has instances. That of the caller always does, as its agent would.</summary>
    public Task NodeAsync(HttpContext http)
    {
        var (name, matches) = (http.PathPart("node"), ConsulQuery.Filter<ServiceBody>(http));
        var isOwn = name == http.CallerAddress();
        return AnswerAsync(http, Encode, isOwn);

        byte[] Encode(IEnumerable<ConsulInstance> instances, string datacenter)
        {
            var services = instances
                .Where(one => one.Source.Node == name)
                .Select(static one => one.Service)
                .DistinctBy(static one => one.ID)
                .ToList();
            return ConsulJson.Of(
                services.Count > 0 || isOwn
                    ? new NodeServicesBody(
                        NodeBody.Of(name, datacenter),
                        services.Where(matches).ToDictionary(static one => one.ID)
                    )
                    : null
            );
        }
    }

    public Task HealthAsync(HttpContext http) =>
        ListAsync(http, static (instances, datacenter) => instances.Select(one => one.Health(datacenter)));

    public Task ChecksAsync(HttpContext http)
    {
        var state = http.PathPart("state");
        return ListAsync(http, (instances, _) =>
            instances.SelectMany(static one => one.Checks()).Where(one => state is "" or "any" || one.Status == state)
        );
    }

    /// <summary>Empty if the route is about all services.</summary>
    private static string ServiceOf(HttpContext http) =>
        !http.Request.RouteValues.ContainsKey("service") ? ""
        : http.PathPart("service").TrimEnd('/') is { Length: > 0 } name ? ForeignIdentity.NameOf(name)
        : throw AdapterErrors.Invalid("Missing service name.", "service", "Add it to the path.");

    private Task ListAsync<T>(HttpContext http, Func<IEnumerable<ConsulInstance>, string, IEnumerable<T>> entries)
    {
        var matches = ConsulQuery.Filter<T>(http);
        return AnswerAsync(http, (instances, datacenter) =>
            ConsulJson.Of(entries(instances, datacenter).Where(matches))
        );
    }

    /// <param name="isOwnNode">The answer is not that of other callers.</param>
    private async Task AnswerAsync(
        HttpContext http,
        Func<IEnumerable<ConsulInstance>, string, byte[]> encode,
        bool isOwnNode = false
    )
    {
        var asked = new ConsulQuery(http);
        var (tags, onlyPassing) = (http.Request.Query["tag"], asked.Flag("passing"));
        var query = registry.Query(ServiceOf(http), ForeignIdentity.NameOf(asked.Environment));
        var caller = registry.Store(http.Context());

        // Few users may follow all services. Consul shows the others their part, so the server follows for them.
        var (view, index) = await ReadAsync(
            query.Service.Length == 0 && asked.Index > 0 ? server : caller,
            query,
            asked
        );
        var body = await caller.Lists.RunAsync(caller, _ => view.Instances.Count, Encode, http.RequestAborted);
        await ConsulQuery.RespondAsync(http, index, body);

        byte[] Encode(RegistryState state)
        {
            // Who has got the view of one service may see all of it.
            var viewer = query.Service.Length == 0 ? (caller.User, state.Store.Auth.Changes) : default;
            var instances = ConsulInstance
                .AllOf(view.Instances.Where(one => query.Service.Length > 0 || state.Rights.MaySee(one)))
                .Where(one => tags.All(one.HasTag) && (!onlyPassing || one.Instance.State == InstanceState.Passing));
            var question = (
                http.Request.Path.Value,
                asked.Datacenter,
                tags,
                onlyPassing,
                asked["filter"],
                (viewer, isOwnNode)
            );
            return answers.Get(
                question,
                Versions.GetOrAdd(view, static _ => new()),
                () => encode(instances, asked.Datacenter),
                static body => body.Length
            );
        }
    }

    private async Task<(ResolvedInstances View, long Index)> ReadAsync(
        RegistryStore store,
        InstanceQuery query,
        ConsulQuery asked
    )
    {
        var (reader, aborted) = (new RegistryReader(store), asked.Http.RequestAborted);
        if (asked.Index == 0)
        {
            var view = await reader.InstancesAsync(query, aborted);
            return (view, view.Revision);
        }

        return await asked.BlockAsync(end => reader.PollAsync(hub, query, (asked.Index, 0), asked.Wait, end));
    }
}
