using System.Net;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Concord.Http;

/// <summary>
/// Additional addresses for monitoring (<c>--listen-metrics-urls</c>). They serve only metrics and health, so they can
/// be open to a network that must not reach the data.
/// </summary>
public sealed class OperatorPort
{
    /// <summary>Marks an endpoint that these addresses serve.</summary>
    public static readonly OperatorPort Served = new();

    private OperatorPort() { }

    public static void Listen(KestrelServerOptions kestrel, Uri url)
    {
        if (url.Host == "localhost")
        {
            kestrel.ListenLocalhost(url.Port, Configure);
        }
        else
        {
            kestrel.Listen(IPAddress.Parse(url.DnsSafeHost), url.Port, Configure);
        }
    }

    /// <summary>A middleware after routing.</summary>
    public static RequestDelegate Guard(RequestDelegate next) =>
        context =>
        {
            if (
                context.Features.Get<OperatorPort>() is null
                || context.GetEndpoint()?.Metadata.GetMetadata<OperatorPort>() is not null
            )
            {
                return next(context);
            }

            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        };

    private static void Configure(ListenOptions listen)
    {
        listen.Protocols = HttpProtocols.Http1;
        listen.Use(static next =>
            connection =>
            {
                connection.Features.Set(Served);
                connection.Transport = new ShortReads(connection.Transport);
                return next(connection);
            }
        );
    }
}
