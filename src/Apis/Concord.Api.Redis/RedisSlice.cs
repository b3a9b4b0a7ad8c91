using System.Net;
using Concord.Http.Calls;
using Concord.Http.Tls;
using Concord.Settings;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Concord.Api.Redis;

/// <summary>
/// Registers the services of the port for Redis clients. Needs the configuration centre and the users to be registered.
/// </summary>
public static class RedisSlice
{
    public static IServiceCollection AddRedis(this IServiceCollection services, ServerOptions options)
    {
        if (options.ListenRedisUrls.Count > 0)
        {
            services.AddSingleton<HashNames>();
            services.AddSingleton<HashCatalog>();
            services.AddSingleton<RedisListeners>();
            services.AddSingleton<RedisPort>();
            services.AddHostedService<RedisNotifier>();
        }

        return services;
    }

    /// <param name="tls">The TLS settings for a rediss address. Otherwise it is not used.</param>
    public static void Listen(KestrelServerOptions kestrel, Uri url, TlsPort? tls)
    {
        if (url.Host == "localhost")
        {
            kestrel.ListenLocalhost(url.Port, Configure);
        }
        else
        {
            kestrel.Listen(IPAddress.Parse(url.DnsSafeHost), url.Port, Configure);
        }

        void Configure(ListenOptions listen)
        {
            if (url.Scheme == ServerOptions.SecureRedisScheme)
            {
                listen.UseTls(tls ?? throw new InvalidOperationException($"{url} has no certificate."));
            }

            var redisPort = new Lazy<RedisPort>(
                kestrel.ApplicationServices.GetRequiredService<RedisPort>,
                LazyThreadSafetyMode.PublicationOnly
            );

            // Without a call of the next delegate, the web server never sees the connection.
            listen.Use(_ => connection => RedisConnection.RunAsync(connection, redisPort.Value));
        }
    }
}
