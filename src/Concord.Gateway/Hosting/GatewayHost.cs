using System.Net;
using System.Net.Security;
using System.Text;
using Concord.Admission;
using Concord.Client;
using Concord.Client.Balancing.Following;
using Concord.Gateway.Admission;
using Concord.Gateway.Backends;
using Concord.Gateway.Proxying;
using Concord.Gateway.Routes;
using Concord.Gateway.Telemetry;
using Concord.Transport;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;
using Yarp.ReverseProxy.Configuration;
using Yarp.ReverseProxy.Forwarder;
using Yarp.ReverseProxy.Transforms;

namespace Concord.Gateway.Hosting;

/// <summary>Builds a gateway.</summary>
internal static class GatewayHost
{
    /// <exception cref="ArgumentException">A setting cannot work.</exception>
    public static WebApplication Build(GatewaySettings settings)
    {
        CostlyCertificates.Refuse();
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { ApplicationName = "concord-gateway" }
        );
        AddLogging(builder.Logging, settings.LogLevel);
        builder.Services.AddSingleton(settings);
        var admission = new AdmissionControl(TimeProvider.System, static message => new IOException(message));
        builder.Services.AddSingleton(admission);
        AddConcord(builder, settings, admission);
        var instances = new InstanceSockets(admission, settings.Capacity.InstanceConnections)
        {
            Networks = new(settings.InstanceNetworks),
        };
        AddProxy(builder.Services.AddSingleton(instances), instances);
        builder.Services.AddRequestTimeouts();
        builder.Services.AddSingleton<BackendsCheck>();
        builder.Services.AddHealthChecks().AddConcord().AddCheck<BackendsCheck>("backends");
        builder.Services.TryAddSingleton(TimeProvider.System);
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel => Listen(kestrel, settings));
        builder.WebHost.UseSockets(static sockets =>
        {
            sockets.MaxReadBufferSize = Capacity.UnreadBytes;
            sockets.CreateBoundListenSocket = static endpoint =>
            {
                // Accepted connections inherit this setting. A phone that has lost its network does not close its
                // connection, and its stream would last until the idle timeout.
                var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
                KeepAlive.Set(socket);
                return socket;
            };
        });
        GatewayLimits.Add(builder.Services, settings.Capacity);

        var app = builder.Build();
        var metrics = app.Services.GetRequiredService<MetricsPage>();
        app.Services.GetRequiredService<ActiveRoutes>().Changed += metrics.KeepOnly;
        app.MapWhen(
            static context => context.Features.Get<AdminConnection>() is not null,
            admin =>
            {
                admin.Use(HostHeader.RefuseUndecodable);
                admin.Use(new AdminGate(settings.AdminUrl, instances).Guard);
                AdminPages.Map(admin);
            }
        );
        app.Use(GatewayLimits.WeighAsync);
        app.Use(HostHeader.RefuseUndecodable);
        if (settings.TrustedProxies.Count > 0)
        {
            var options = Options.Create(TrustIn(settings.TrustedProxies));
            var loggers = app.Services.GetRequiredService<ILoggerFactory>();
            app.Use(next =>
                HostHeader.RefuseUndecodable(
                    next,
                    new ForwardedHeadersMiddleware(next, loggers, options).ApplyForwarders
                )
            );
        }

        app.Use(app.Services.GetRequiredService<GatewayLimits>().AdmitAsync);
        app.Use(ForwardedPath.KeepSegmentsAsync);
        app.Use(Upgrades.RouteAsGetAsync);
        app.UseRouting();
        app.UseRequestTimeouts();
        app.MapReverseProxy(static proxy => proxy.UseMiddleware<BalancingMiddleware>());
        return app;
    }

    /// <summary>The addresses as they are bound: traffic first, the last one is for health and metrics.</summary>
    public static IReadOnlyList<Uri> AddressesOf(WebApplication app) =>
        [
            .. app
                .Services.GetRequiredService<IServer>()
                .Features.Get<IServerAddressesFeature>()!
                .Addresses.Select(address => new Uri(address)),
        ];

    private static void AddLogging(ILoggingBuilder logging, LogLevel level)
    {
        logging.SetMinimumLevel(level);
        logging.Services.Configure<SimpleConsoleFormatterOptions>(static text =>
        {
            text.SingleLine = true;
            text.TimestampFormat ??= "yyyy-MM-ddTHH:mm:ss.fffzzz ";
        });
        // Requests are served even if nobody reads the output.
        logging.Services.Configure<ConsoleLoggerOptions>(static console =>
            console.QueueFullMode = ConsoleLoggerQueueFullMode.DropWrite
        );
        // Each request for the health of a degraded gateway is a warning, which can name a thousand services.
        logging.Services.GuardConsoleFromFloods();
        if (level < LogLevel.Information)
        {
            return;
        }
        // The framework's lines for each request, and its stack traces for each attempt, would hide the gateway's own
        // lines.
        var quiet = level > LogLevel.Warning ? level : LogLevel.Warning;
        logging
            .AddFilter("Microsoft", quiet)
            .AddFilter("Yarp", quiet)
            .AddFilter("Yarp.ReverseProxy.Forwarder", LogLevel.Critical);
    }

    private static void AddConcord(WebApplicationBuilder builder, GatewaySettings settings, AdmissionControl admission)
    {
        builder.AddConcord(options =>
        {
            foreach (var endpoint in settings.Endpoints)
            {
                options.Endpoints.Add(endpoint.ToString());
            }

            options.Application = settings.Application;
            options.Environment = settings.Environment;
            foreach (var (label, value) in settings.Labels)
            {
                options.Labels[label] = value;
            }
            // Without routes, the gateway starts and waits for them.
            options.Optional = true;
            options.Cache.Directory = settings.CacheDirectory;
            options.ConfigureClient = client =>
            {
                client = settings.ConfigureClient?.Invoke(client) ?? client;
                return client with
                {
                    Tls = client.Tls with { DownloadIssuers = false },
                    MaxReceiveBytes = Math.Min(client.MaxReceiveBytes, settings.Capacity.MessageBytes),
                    WrapHandler = new LongLists(admission, settings.Capacity.MessageBytes, TimeProvider.System).Wrap,
                };
            };
        });
        if (settings.Register.Length == 0)
        {
            return;
        }

        builder.AddConcordRegistration(options =>
        {
            options.Service = settings.Register;
            options.Zone = settings.Zone;
            options.Region = settings.Region;
            // Prometheus' service discovery looks for this name.
            options.MapEndpoints = static endpoints =>
                [.. endpoints.SkipLast(1), endpoints[^1] with { Name = "metrics" }];
        });
    }

    private static void AddProxy(IServiceCollection services, InstanceSockets instances)
    {
        services.AddSingleton<IConfigureOptions<RouteDocument>, RouteDocumentSetup>();
        services.AddSingleton<IValidateOptions<RouteDocument>, RouteDocumentValidator>();
        services.AddSingleton<IOptionsChangeTokenSource<RouteDocument>>(
            static provider => new ConfigurationChangeTokenSource<RouteDocument>(
                provider.GetRequiredService<IConfiguration>()
            )
        );
        services.AddSingleton(static provider =>
        {
            var settings = provider.GetRequiredService<GatewaySettings>();
            return new ServiceDirectory(
                provider.GetRequiredService<ConcordClient>(),
                new() { Environment = settings.Environment, CacheDirectory = settings.ServicesDirectory }
            );
        });
        services.AddSingleton<BackendSet>();
        services.AddSingleton<RouteValidator>();
        services.AddSingleton<ActiveRoutes>();
        services.AddSingleton<IProxyConfigProvider>(static provider => provider.GetRequiredService<ActiveRoutes>());
        services.AddSingleton<IConfigChangeListener>(static provider => provider.GetRequiredService<ActiveRoutes>());
        services.AddSingleton<StalledUploads>();
        services.AddSingleton<GatewayTelemetry>();
        services.AddSingleton<MetricsPage>();
        services.AddSingleton<IForwarderHttpClientFactory, InstanceClients>();
        services
            .AddReverseProxy()
            .AddTransforms(transforms =>
            {
                transforms.RequestTransforms.Add(ForwardedPath.Of(transforms.Route));
                transforms.AddRequestTransform(HostHeader.RemoveIfEmpty);
                transforms.AddRequestTransform(ExpectHeader.RemoveForHttp2);
                if (!transforms.Services.GetRequiredService<GatewaySettings>().PassesConsoleSessions)
                {
                    transforms.AddRequestTransform(ConsoleCookies.RemoveSessions);
                }

                // The name of a cluster begins with its service.
                var service = transforms.Route.ClusterId!.Split('/')[0];
                transforms.AddRequestTransform(request =>
                {
                    NameLookups.Stamp(request.ProxyRequest, service);
                    ConnectFailures.Stamp(request.ProxyRequest);
                    request.HttpContext.Features.GetRequiredFeature<Attempt>().Connection = instances.BeginRequest(
                        request.DestinationPrefix,
                        request.ProxyRequest
                    );
                    return default;
                });
                transforms.AddResponseTransform(static response =>
                {
                    if (
                        response.ProxyResponse is { } answer
                        && response.HttpContext.Features.Get<Attempt>() is { } attempt
                    )
                    {
                        attempt.Answers();
                        response.SuppressResponseBody = attempt.TryDrop((int)answer.StatusCode, answer.Version);
                    }

                    return default;
                });
            });
    }

    private static ForwardedHeadersOptions TrustIn(IEnumerable<System.Net.IPNetwork> proxies)
    {
        var options = new ForwardedHeadersOptions
        {
            ForwardedHeaders =
                ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto | ForwardedHeaders.XForwardedHost,
            // No limit: all consecutive trusted proxies count.
            ForwardLimit = null,
        };
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var proxy in proxies)
        {
            options.KnownIPNetworks.Add(proxy);
        }

        return options;
    }

    private static void Listen(KestrelServerOptions kestrel, GatewaySettings settings)
    {
        kestrel.AddServerHeader = false;
        // The path and the authority of HTTP/2 must stay valid UTF-8.
        kestrel.RequestHeaderEncodingSelector = static name => name.StartsWith(':') ? null : HeaderEncoding.Instance;
        // The headers of an answer are read and written as Latin-1, which keeps every byte.
        kestrel.ResponseHeaderEncodingSelector = static _ => Encoding.Latin1;
        // Bodies are passed through and not kept, so the services decide about their size.
        kestrel.Limits.MaxRequestBodySize = null;
        // The route decides how slow is too slow ('idleTimeout'). An upload may pause, and a phone in a tunnel stops
        // reading for a while.
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        // The web server refills a window after half of it was read. So an upload that waits should hold less than
        // half, or it stops the other streams. The default of the web server stays the upper limit.
        var http2 = kestrel.Limits.Http2;
        http2.InitialConnectionWindowSize = Math.Min(
            http2.InitialConnectionWindowSize,
            2 * settings.Capacity.WindowBytes
        );
        http2.InitialStreamWindowSize = settings.Capacity.WindowBytes / 4 * 3;
        // The settings of ASP.NET can add addresses, and their connections count too.
        kestrel.ConfigureEndpointDefaults(static listen => listen.Use(ConnectionSlot.LeaveAtEnd));
        var limits = kestrel.ApplicationServices.GetRequiredService<GatewayLimits>();
        var certificate = settings.CertificateFile is { } file
            ? new GatewayCertificate(
                file,
                settings.KeyFile!,
                TimeProvider.System,
                kestrel.ApplicationServices.GetRequiredService<ILogger<GatewayCertificate>>()
            )
            : null;
        foreach (var url in settings.ListenUrls)
        {
            Bind(url, HttpProtocols.Http1AndHttp2);
        }

        foreach (var url in settings.ListenHttp2Urls)
        {
            Bind(url, HttpProtocols.Http2);
        }

        Bind(settings.AdminUrl, HttpProtocols.Http1, isAdmin: true);

        void Bind(Uri url, HttpProtocols protocols, bool isAdmin = false)
        {
            async ValueTask<SslServerAuthenticationOptions> BeginTlsAsync(TlsHandshakeCallbackContext tls)
            {
                if (!isAdmin)
                {
                    await limits.BeginHandshakeAsync(tls.Connection, tls.CancellationToken).ConfigureAwait(false);
                }

                return new() { ServerCertificateContext = certificate!.Current };
            }

            void Configure(ListenOptions listen)
            {
                listen.Protocols =
                    url.Scheme == "http" && protocols == HttpProtocols.Http1AndHttp2 ? HttpProtocols.Http1 : protocols;
                if (!isAdmin)
                {
                    listen.Use(limits.BeginInTurn);
                }

                if (url.Scheme == "https")
                {
                    listen.Use(next => limits.BeforeTls(next, takesTurns: !isAdmin));
                    listen.UseHttps(
                        new TlsHandshakeCallbackOptions
                        {
                            OnConnection = BeginTlsAsync,
                            HandshakeTimeout = HandshakePermit.TotalMax,
                        }
                    );
                    listen.Use(GatewayLimits.AfterTls);
                }

                if (isAdmin)
                {
                    limits.AdminAddress = listen;
                    listen.Use(AdminConnection.Mark);
                }

                listen.Use(next => limits.FollowHttp2(next, listen.Protocols));
            }

            if (url.Host is "localhost" && url.Port != 0)
            {
                kestrel.ListenLocalhost(url.Port, Configure);
            }
            else if (IPAddress.TryParse(url.Host.Trim('[', ']'), out var address))
            {
                kestrel.Listen(address, url.Port, Configure);
            }
            else if (url.Host == "localhost")
            {
                kestrel.Listen(IPAddress.Loopback, 0, Configure);
            }
            else
            {
                kestrel.ListenAnyIP(url.Port, Configure);
            }
        }
    }
}
