using Concord.Api;
using Concord.WebConsole;

namespace Concord.Server.WebConsole;

/// <summary>The web console at /console. Until somebody opens it, it has routes and nothing else.</summary>
internal static class ConsoleSlice
{
    public const string Root = "/console";

    public static IServiceCollection AddConsole(this IServiceCollection services) =>
        services.AddSingleton<ConsoleChanges>().AddSingleton<LateServer>();

    public static ConsoleServer ConsoleServer(this IServiceProvider services) =>
        (ConsoleServer)services.GetRequiredService<LateServer>().Value;

    /// <summary>The pages are open. They call the API as the signed-in user, and the gate checks those calls.</summary>
    public static void MapConsole(this LazyRoutes routes) =>
        routes.Add(
            EndpointPolicy.Open with
            {
                AcceptsForms = true,
            },
            static pages =>
                pages.MapConsole(
                    pages.ServiceProvider.ConsoleServer,
                    pages.ServiceProvider.GetRequiredService<ILoggerFactory>()
                ),
            Root[1..]
        );

    /// <summary>
    /// Redirects browsers that ask for the server's address to the console. Other clients are not redirected.
    /// </summary>
    public static RequestDelegate Lead(RequestDelegate next) =>
        http =>
        {
            if (
                http.Request.Path != "/"
                || !HttpMethods.IsGet(http.Request.Method)
                || !http.Request.Headers.Accept.ToString().Contains("text/html", StringComparison.Ordinal)
            )
            {
                return next(http);
            }

            // The address is relative, because a proxy may have this server below a path.
            http.Response.StatusCode = StatusCodes.Status302Found;
            http.Response.Headers.Location = Root[1..] + "/";
            return Task.CompletedTask;
        };

    /// <summary>Registering the server's own type would load the assemblies of the console at each start.</summary>
    private sealed class LateServer(IServiceProvider services)
    {
        public object Value { get; } = ActivatorUtilities.CreateInstance<ConsoleServer>(services);
    }
}
