using System.Text;
using Concord.Api.Errors;
using Concord.Kernel;
using Concord.Registry.Model;

namespace Concord.Api.Compatible.Eureka;

/// <summary>Eureka's REST API for clients, at the base paths of Spring and of Netflix.</summary>
internal sealed class EurekaApi(EurekaLists lists, EurekaWrites writes) : IAdapter
{
    public static EndpointPolicy Policy { get; } = EndpointPolicy.User with { Errors = new EurekaErrors() };

    public static AdapterException Unknown(string what) =>
        AdapterErrors.NotFound($"There is no such {what}.", "Register it.");

    /// <summary>Concord's name for the environment of a request. Empty if there is none.</summary>
    public static string EnvironmentOf(HttpContext http, AdapterRegistry registry) =>
        RegistryNames.Environment(registry.Environment(ForeignIdentity.NameOf(http.PathPart("env"))), "environment");

    public void Map(LazyRoutes routes) => routes.Add(Policy, MapRoutes);

    private void MapRoutes(IEndpointRouteBuilder routes)
    {
        foreach (var path in (string[])["/eureka", "/eureka/v2", "/env/{env}/eureka", "/env/{env}/eureka/v2"])
        {
            var eureka = routes.MapGroup(path);
            eureka.MapGet("/apps", lists.AllAsync);
            eureka.MapGet("/vips/{vip}", http => lists.VipAsync(http, static one => one.VipAddress));
            eureka.MapGet("/svips/{vip}", http => lists.VipAsync(http, static one => one.SecureVipAddress));
            eureka.MapGet("/apps/delta", lists.DeltaAsync);
            eureka.MapGet("/apps/{app}", lists.ApplicationAsync);
            eureka.MapGet("/apps/{app}/{id}", lists.InstanceAsync);
            eureka.MapGet("/instances/{id}", lists.InstanceAsync);
            eureka.MapPost("/apps/{app}", writes.RegisterAsync);
            eureka.MapPut("/apps/{app}/{id}", writes.RenewAsync);
            eureka.MapDelete("/apps/{app}/{id}", writes.DeregisterAsync);
            eureka.MapMethods("/apps/{app}/{id}/status", ["PUT", "DELETE"], writes.OverrideAsync);
        }

        routes.Map("/{**path}", static http =>
            throw AdapterErrors.Unsupported(
                http,
                "Below /eureka, it serves registration, heartbeats, status and lists."
            )
        );
    }

    private sealed class EurekaErrors : ErrorFormat
    {
        public override Task WriteAsync(HttpContext http, RequestError failure)
        {
            var response = http.Response;
            response.StatusCode = failure.Status();
            if (failure.Kind == ErrorKind.Unauthenticated)
            {
                response.Headers.WWWAuthenticate = "Basic realm=\"concord\"";
            }

            // Clients parse a text as the document that they expect, and report only that failure. After a heartbeat,
            // they would miss the 404 and never register again.
            var expectsJson = EurekaFormat.Of(http) == EurekaFormat.Json && !HttpMethods.IsPost(http.Request.Method);
            if (response.StatusCode == 404 || (expectsJson && response.StatusCode != 501))
            {
                response.Headers["Concord-Message"] = string.Concat(
                    failure.Text().Where(static c => c is >= ' ' and <= '~')
                );
                return Task.CompletedTask;
            }

            return http.RespondAsync(Encoding.UTF8.GetBytes(failure.Text()), "text/plain; charset=utf-8");
        }
    }
}
