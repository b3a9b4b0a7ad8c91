using Concord.Api.Errors;
using Concord.Api.Etcd.Alarms;
using Concord.Protocol.Etcd;
using Concord.Store;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Concord.Server.Health;

/// <summary>
/// The checks for <c>/health</c>, <c>/livez</c>, <c>/readyz</c> and the gRPC health service. Each returns null if the
/// result is good, or the problem.
/// </summary>
internal sealed class ReplicaHealthCheck(IStore store, IStoreMaintenance maintenance) : IHealthCheck
{
    /// <summary>The name of the alarm in etcd.</summary>
    public const string NoSpace = "NOSPACE";

    public const string Corrupt = "CORRUPT";

    /// <summary>
    /// This is longer than an election, and most probes give up by then. The call of a client waits longer, because the
    /// caller has chosen its timeout.
    /// </summary>
    public static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The answer for the gRPC health service. It never waits, because clients repeat this request.</summary>
    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    ) => Task.FromResult(Reason() is { } reason ? HealthCheckResult.Unhealthy(reason) : HealthCheckResult.Healthy());

    /// <summary>The replica has stopped, so this member cannot answer anything.</summary>
    public string? Stopped() => maintenance.HasFailed ? EtcdErrors.Stopped().Status.Detail : null;

    public bool HasLeader => store.Status.LeaderId != 0;

    public bool IsLearner => store.Status.IsLearner;

    /// <summary>
    /// A member refuses writes because its disk is full or its quota is reached. As in etcd, all members report this.
    /// </summary>
    public bool IsOutOfSpace => HasAlarm(AlarmType.Nospace);

    /// <summary>
    /// The data of this member differs from the others and it has stopped, or somebody has raised the alarm.
    /// </summary>
    public bool IsCorrupt => maintenance.HasDiverged || HasAlarm(AlarmType.Corrupt);

    /// <summary>Reads the data of this member.</summary>
    public string? ReadLocally() => Stopped();

    /// <summary>Makes a linearizable read, which needs a majority and a leader.</summary>
    public async Task<string?> ReadLinearizablyAsync(CancellationToken cancellation)
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(ReadTimeout);
        try
        {
            await store.ReadAsync(timeLimit.Token);
            return null;
        }
        catch (StoreException error)
        {
            return EtcdErrors.From(error).Status.Detail;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (HasLeader ? EtcdErrors.TimedOut() : EtcdErrors.NoLeader()).Status.Detail;
        }
    }

    private bool HasAlarm(AlarmType kind) => AlarmList.Of(store.View, maintenance).Any(alarm => alarm.Alarm == kind);

    private string? Reason() =>
        maintenance.HasFailed ? "the replica has stopped"
        : !HasLeader ? "there is no leader"
        : maintenance.IsDiskFull ? "the disk is full: writes that make the data grow are refused"
        : maintenance.IsOverQuota ? "the key space has reached its quota: writes that grow it are refused"
        : null;
}
