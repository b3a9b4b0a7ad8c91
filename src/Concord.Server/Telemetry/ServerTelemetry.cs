using System.Diagnostics.Metrics;
using Concord.Replica;
using Concord.Settings;
using Concord.Transport.Telemetry;

namespace Concord.Server.Telemetry;

/// <summary>
/// All instruments of a server (System.Diagnostics.Metrics). <see cref="PrometheusText"/> and <see cref="OtlpExport"/>
/// read them. If several servers run in one process, each has its own.
/// </summary>
internal sealed class ServerTelemetry : IDisposable
{
    public const string MeterName = "Concord.Server";

    public ServerTelemetry(string meterName = MeterName)
    {
        Meter = new(new MeterOptions(meterName) { Scope = this, Version = ServerVersion.Product });
        Text = new(Meter);
        Replica = new(Meter);
        Traffic = new(Meter);
    }

    public Meter Meter { get; }

    /// <summary>
    /// It listens from the start, because histograms do not store earlier values for later listeners.
    /// </summary>
    public PrometheusText Text { get; }

    public ReplicaMetrics Replica { get; }

    public ClientTraffic Traffic { get; }

    public void Dispose()
    {
        Text.Dispose();
        Meter.Dispose();
    }
}
