using System.Text.Json;
using Concord.Operations;
using Concord.Store;

namespace Concord.Api.Native.Audit;

/// <summary>
/// Copies new entries to the server's log. Each member writes all of them, so a collector misses none if one crashes.
/// It polls, so that the replica's loop has nothing to signal.
/// </summary>
internal sealed partial class AuditLogWriter(IStore store, ILoggerFactory logging) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly ILogger _logger = logging.CreateLogger("Concord.Audit");
    private long _written = store.View.Audit.Newest?.Sequence ?? 0;

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        WriteNew();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, store.Time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            WriteNew();
        }
    }

    private void WriteNew()
    {
        foreach (var entry in store.View.Audit.Entries(after: _written))
        {
            var json = JsonSerializer.Serialize(
                AuditEntryBody.Of(AuditQuery.ToMessage(entry)),
                AuditJson.Default.AuditEntryBody
            );
            Write(_logger, json);
            _written = entry.Sequence;
        }
    }

    [LoggerMessage(9501, LogLevel.Information, "{Entry}")]
    private static partial void Write(ILogger logger, string entry);
}
