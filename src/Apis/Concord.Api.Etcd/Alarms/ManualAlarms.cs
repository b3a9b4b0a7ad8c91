using Concord.Api.Errors;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Etcd.Alarms;

/// <summary>
/// Raises and disarms alarms for an operator. It also makes this member obey them: with NOSPACE it refuses writes that
/// make the data grow.
/// </summary>
public sealed partial class ManualAlarms(IStore store, IStoreMaintenance maintenance, ILogger<ManualAlarms> logger)
    : BackgroundService
{
    /// <summary>Returns the alarm. If it is already active, nothing changes.</summary>
    public async Task<AlarmMember> RaiseAsync(Caller? caller, AlarmMember alarm, ServerCallContext call)
    {
        await WriteAsync(new PutOperation(AlarmList.KeyOf(alarm), default), caller, call).ConfigureAwait(false);
        return alarm;
    }

    /// <summary>Returns the alarm if somebody had raised it, otherwise null.</summary>
    public async Task<AlarmMember?> DisarmAsync(Caller? caller, AlarmMember alarm, ServerCallContext call)
    {
        var result = (DeleteResult)
            await WriteAsync(new DeleteOperation(KeyRange.Single(AlarmList.KeyOf(alarm))), caller, call)
                .ConfigureAwait(false);
        return result.Deleted > 0 ? alarm : null;
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new StoreFollower(store, store.Time, error => LogFailed(logger, error)).RepeatAsync(FollowAsync, stoppingToken);

    [LoggerMessage(1315, LogLevel.Error, "Following the alarms failed; trying again")]
    private static partial void LogFailed(ILogger logger, Exception error);

    /// <summary>Follows the alarms until a compaction has removed history that was not read yet.</summary>
    private async Task FollowAsync(CancellationToken cancellation)
    {
        try
        {
            using var stream = store.Watches.OpenStream();
            stream.Create(new(AlarmList.Raised));
            while (await stream.ReadAsync(cancellation).ConfigureAwait(false) is not WatchNotice.Canceled)
            {
                Act();
            }
        }
        catch (StoreException error) when (error.Failure == StoreFailure.ConnectionLost)
        {
            // A snapshot has replaced history that was not read yet. The next watch begins with the new state.
        }
    }

    private async Task<OperationResult> WriteAsync(Operation operation, Caller? caller, ServerCallContext call)
    {
        CommandResult result;
        try
        {
            result = await store
                .ProposeAnywayAsync(RawWrites.Command(operation, caller, call.GetHttpContext()), call.CancellationToken)
                .ConfigureAwait(false);
        }
        catch (StoreException error)
        {
            throw EtcdErrors.From(error);
        }

        // The caller expects the change to be in effect at this member from now on.
        Act();
        return result.IsOk ? result.Result! : throw EtcdErrors.From(result.Error);
    }

    private void Act() =>
        maintenance.RefusesGrowth = AlarmList
            .RaisedIn(store.View)
            .Any(static alarm => alarm.Alarm == AlarmType.Nospace);
}
