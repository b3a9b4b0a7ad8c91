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

    /// <summary>Collectors parse each message of the other category as an entry.</summary>
    private readonly ILogger _failures = logging.CreateLogger<AuditLogWriter>();
    private long _written = store.View.Audit.Newest?.Sequence ?? 0;

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        try
        {
            await WriteNewAsync(cancellationToken);
        }
        catch (Exception error)
        {
            LogFailed(_failures, error);
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new StoreFollower(store, store.Time, error => LogFailed(_failures, error)).TickAsync(
            Interval,
            WriteNewAsync,
            stoppingToken
        );

    private Task WriteNewAsync(CancellationToken stopping)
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

        return Task.CompletedTask;
    }

    [LoggerMessage(9501, LogLevel.Information, "{Entry}")]
    private static partial void Write(ILogger logger, string entry);

    [LoggerMessage(9503, LogLevel.Error, "Copying audit entries to the log failed")]
    private static partial void LogFailed(ILogger logger, Exception error);
}
