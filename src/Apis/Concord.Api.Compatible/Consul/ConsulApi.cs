using System.Text;
using Concord.Api.Errors;
using Concord.Kernel;
using Concord.Store;

namespace Concord.Api.Compatible.Consul;

/// <summary>The routes of Consul's HTTP API that services, proxies and monitoring use.</summary>
internal sealed class ConsulApi(
    ConsulDocuments documents,
    ConsulSettings settings,
    ConsulKeys keys,
    ConsulAgent agent,
    ConsulRegistrar registrar,
    ConsulAgentHealth health,
    ConsulCatalog catalog,
    IStore store
) : IAdapter
{
    /// <summary>It stands for the server's environment. Any other datacenter is the environment of that name.</summary>
    public const string Datacenter = "dc1";

    public const string Json = "application/json";

    public const string Text = "text/plain; charset=utf-8";

    /// <summary>The version of Consul that the tests compare the answers with.</summary>
    private const string Version = "1.7.3";

    public static EndpointPolicy Policy { get; } =
        EndpointPolicy.User with
        {
            Errors = new PlainErrors(),
            Credentials = static request =>
                AdapterCredentials.From(request.Query["token"])
                ?? AdapterCredentials.From(request.Headers["X-Consul-Token"])
                ?? (
                    RequestCredentials.FromHeaders(request) is var sent && sent is RequestCredentials.Token bearer
                        ? AdapterCredentials.From(bearer.Text)
                        : sent
                ),
        };

    public static void AddServices(IServiceCollection services) =>
        services
            .AddSingleton<ConsulDocuments>()
            .AddSingleton<ConsulSettings>()
            .AddSingleton<ConsulKeys>()
            .AddSingleton<ConsulAgent>()
            .AddSingleton<ConsulRegistrar>()
            .AddSingleton<ConsulNode>()
            .AddSingleton<ConsulAgentHealth>()
            .AddSingleton<ConsulCatalog>()
            .AddSingleton<ConsulIds>();

    public void Map(LazyRoutes routes) => routes.Add(Policy, MapRoutes);

    private void MapRoutes(IEndpointRouteBuilder routes)
    {
        var blocking = Policy with { IsSubscription = true, IsReadOnly = true };
        var reads = routes.MapGroup("/v1").WithMetadata(blocking);
        reads.MapGet("/kv/{**key}", ReadKeysAsync);
        reads
            .MapGet("/catalog/services", catalog.ServicesAsync)
            .WithMetadata(blocking with { Errors = new Probe("{}") });
        reads.MapGet("/catalog/service/{**service}", catalog.ServiceAsync);
        reads.MapGet("/catalog/nodes", catalog.NodesAsync);
        reads.MapGet("/catalog/node/{node}", catalog.NodeAsync);
        reads.MapGet("/health/service/{**service}", catalog.HealthAsync);
        reads
            .MapGet("/health/checks/{**service}", catalog.ChecksAsync)
            .WithMetadata(blocking with { Errors = new Probe("[]") });
        reads.MapGet("/health/state/{state}", catalog.ChecksAsync);

        routes.MapPut("/v1/agent/service/register", registrar.RegisterAsync);
        routes.MapPut("/v1/agent/service/deregister/{**id}", agent.DeregisterAsync);
        routes.MapPut("/v1/agent/service/maintenance/{**id}", agent.MaintainAsync);
        routes.MapPut("/v1/agent/check/register", registrar.RegisterCheckAsync);
        routes.MapPut("/v1/agent/check/deregister/{**id}", registrar.DeregisterCheckAsync);
        routes.MapPut("/v1/agent/check/update/{**id}", agent.UpdateCheckAsync);
        foreach (var (verb, status) in new[] { ("pass", "passing"), ("warn", "warning"), ("fail", "critical") })
        {
            routes.MapPut($"/v1/agent/check/{verb}/{{**id}}", http =>
                agent.UpdateCheckAsync(http, new(status, http.Request.Query["note"]))
            );
        }

        routes.MapGet("/v1/agent/service/{**id}", agent.ServiceAsync);
        routes.MapGet("/v1/agent/services", agent.ServicesAsync);
        routes.MapGet("/v1/agent/checks", agent.ChecksAsync);
        routes.MapGet("/v1/agent/health/service/id/{**id}", health.ByIdAsync);
        routes.MapGet("/v1/agent/health/service/name/{**name}", health.ByNameAsync);
        routes.MapGet("/v1/agent/self", static http =>
            http.RespondAsync(ConsulJson.Of(new AgentBody(new(Datacenter, http.CallerAddress(), Version))), Json)
        );
        routes.MapGet("/v1/catalog/datacenters", static http =>
            http.RespondAsync(ConsulJson.Of<IEnumerable<string>>([Datacenter]), Json)
        );
        routes.MapGet("/v1/status/leader", LeaderAsync).WithMetadata(Policy with { Access = AccessLevel.Open });

        routes.MapMethods("/v1/kv/{**key}", ["PUT", "DELETE"], static _ => throw AdapterErrors.ReadOnly());
        routes.Map("/{**path}", static http =>
            throw AdapterErrors.Unsupported(
                http,
                "Of Consul's API it serves key reads, the catalog, health, and the agent's services and checks."
            )
        );
    }

    private Task ReadKeysAsync(HttpContext http)
    {
        var read = new KeyRead(new(http));
        return read is { Key: "", IsPrefix: true } ? keys.ReadAsync(read, () => documents.ListAsync(read))
            : documents.Has(read) ? documents.ReadAsync(read)
            : read.Key.StartsWith(ConsulSettings.Root, StringComparison.Ordinal) ? settings.ReadAsync(read)
            : keys.ReadAsync(read);
    }

    /// <summary>Any member takes writes, so callers without a token learn no other address.</summary>
    private Task LeaderAsync(HttpContext http) =>
        http.RespondAsync(ConsulJson.Of(store.Status.HasLeader ? http.Request.Host.ToString() : ""), Json);

    private class PlainErrors : ErrorFormat
    {
        public override Task WriteAsync(HttpContext http, RequestError failure)
        {
            http.Response.StatusCode =
                failure.Kind == ErrorKind.Unauthenticated ? StatusCodes.Status403Forbidden : failure.Status();
            var text = failure is ApiError { Refusal: AuthRefusal.UserEmpty }
                ? "Permission denied: send a token of Concord, or USER:PASSWORD, in X-Consul-Token."
                : failure.Text();
            return http.RespondAsync(Encoding.UTF8.GetBytes(text), Text);
        }
    }

    /// <summary>
    /// Spring's actuator lists the services and its own checks without its token. Consul then shows none. Other routes
    /// refuse such a caller, because it would go on without instances.
    /// </summary>
    private sealed class Probe(string empty) : PlainErrors
    {
        public override Task RefuseAsync(HttpContext http, ApiError refusal) =>
            refusal.Refusal == AuthRefusal.UserEmpty && !http.Request.Query.ContainsKey("index")
                ? ConsulQuery.RespondAsync(http, ConsulQuery.FirstIndex, Encoding.UTF8.GetBytes(empty))
                : base.RefuseAsync(http, refusal);
    }
}
