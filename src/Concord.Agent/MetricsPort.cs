using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Concord.Admission;
using Concord.Transport;
using Concord.Transport.Telemetry;

namespace Concord.Agent;

/// <summary>
/// Serves <c>/metrics</c> for Prometheus. It is a separate web server, because other hosts may reach it, and every call
/// to the agent's own server acts as the agent's user.
/// </summary>
internal sealed class MetricsPort : IHostedService, IAsyncDisposable
{
    /// <summary>Enough for a few collectors. A flood must leave the file descriptors to local processes.</summary>
    private const int ConnectionsMax = 16;

    private readonly Meter _meter = new("Concord.Agent");
    private readonly AdmissionControl _admission;
    private readonly PrometheusText _text;
    private readonly WebApplication _app;

    public MetricsPort(IPEndPoint address, AdmissionControl admission, AgentLog log, ILoggerFactory logging)
    {
        AdmissionMetrics.Add(_meter, admission);
        (_admission, _text) = (admission, new(_meter));

        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.Services.AddSingleton(logging);
        builder.Services.Configure<ConsoleLifetimeOptions>(static console => console.SuppressStatusMessages = true);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(address, static listen => listen.Use(ConnectionSlot.LeaveAtEnd))
            );
        LimitedSockets.Put(builder.Services, (_, _) => new(ConnectionsMax, TimeProvider.System, log));
        _app = builder.Build();
        _app.Map("/metrics", (IApplicationBuilder metrics) => metrics.Run(WriteAsync));
    }

    /// <summary>The address after the start, with the real port.</summary>
    public Uri Url => new(_app.Urls.Single());

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _app.StartAsync(cancellationToken);
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            throw new AgentStartException(
                $"--listen-metrics: {error.Message.TrimEnd('.')}. Choose an address of this host and a free port."
            );
        }
    }

    public Task StopAsync(CancellationToken cancellationToken) => _app.StopAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _text.Dispose();
        _meter.Dispose();
    }

    private Task WriteAsync(HttpContext http)
    {
        http.Features.Get<ConnectionSlot>()?.Spoke();
        return _text.WriteAsync(http, _admission, ClientAddress.Of(http.Connection.RemoteIpAddress));
    }
}
