using Concord.Api.Errors;
using Concord.Api.Etcd.Alarms;
using Concord.EtcdBackend;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Operations;
using Concord.Protocol.Etcd;
using Concord.Protocol.V1;
using Concord.Settings;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Etcd;

/// <summary>The Maintenance service of etcd.</summary>
public sealed class MaintenanceService(
    EtcdStore store,
    IStoreMaintenance maintenance,
    ICluster cluster,
    Downgrades downgrades,
    ManualAlarms alarms,
    BackupLimit backups,
    RescueAudit audit,
    ServerOptions options
) : Maintenance.MaintenanceBase
{
    private const string NoLeaderText = "etcdserver: no leader";

    /// <summary>The approximate size of an empty store. Clients think that a size of zero means "no answer".</summary>
    private const long EmptyStoreBytes = 4096;

    /// <summary>The value that etcd returns before the first compaction.</summary>
    private const long NeverCompacted = -1;

    /// <summary>Compactions are at least seconds apart, and a hash takes less.</summary>
    private const int HashAttempts = 3;

    /// <summary>Tools that read the alarms give up after some seconds.</summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(1);

    public static long SizeOf(StoreStatus status) => EmptyStoreBytes + status.SizeBytes;

    public override Task<StatusResponse> Status(StatusRequest request, ServerCallContext context)
    {
        var status = store.Raw.Status;
        var answer = new StatusResponse
        {
            Header = store.Header(store.View.Revision),
            Version = ServerVersion.EtcdApi,
            StorageVersion = ServerVersion.Answer.EtcdCluster,
            DbSize = SizeOf(status),
            DbSizeInUse = SizeOf(status),
            Leader = status.LeaderId,
            RaftIndex = (ulong)status.CommitIndex,
            RaftTerm = (ulong)status.Term,
            RaftAppliedIndex = (ulong)status.AppliedIndex,
            IsLearner = status.IsLearner,
            DbSizeQuota = options.QuotaBackendBytes,
            DowngradeInfo = downgrades.Info,
        };
        if (status.LeaderId == 0)
        {
            answer.Errors.Add(NoLeaderText);
        }

        // The answer itself has the version of etcd's API. Clients use it to decide which features they may use.
        context.ResponseTrailers.Add(ConcordHeaders.Version, ServerVersion.Product);
        answer.Errors.AddRange(
            AlarmList
                .Of(store.View, maintenance)
                .Select(static alarm => $"memberID:{alarm.MemberID} alarm:{AlarmList.NameOf(alarm.Alarm)} ")
        );
        return Task.FromResult(answer);
    }

    /// <summary>
    /// An alarm for a present problem ends when the problem ends, so disarming it has no effect. (A member whose data
    /// differs from the others stops, so there is nobody to raise CORRUPT.) An alarm that somebody has raised stays
    /// until somebody disarms it.
    /// </summary>
    public override async Task<AlarmResponse> Alarm(AlarmRequest request, ServerCallContext context)
    {
        Caller? caller = null;
        if (request.Action != AlarmRequest.Types.AlarmAction.Get)
        {
            caller = store.Enter(context);
            EtcdStore.Require(store.View.Auth.Identify(caller, out var rights));
            EtcdStore.Require(rights!.IsRoot ? StoreError.None : StoreError.PermissionDenied);
        }
        else
        {
            await CatchUpAsync(context.CancellationToken).ConfigureAwait(false);
        }

        var alarm = new AlarmMember { MemberID = request.MemberID, Alarm = request.Alarm };
        var answer = new AlarmResponse();
        switch (request.Action)
        {
            case AlarmRequest.Types.AlarmAction.Get:
                answer.Alarms.AddRange(
                    AlarmList
                        .Of(store.View, maintenance)
                        .Where(one => request.Alarm == AlarmType.None || request.Alarm == one.Alarm)
                );
                break;
            case AlarmRequest.Types.AlarmAction.Activate when Enum.IsDefined(request.Alarm):
                if (request.Alarm != AlarmType.None)
                {
                    answer.Alarms.Add(await alarms.RaiseAsync(caller, alarm, context).ConfigureAwait(false));
                }

                break;
            case AlarmRequest.Types.AlarmAction.Deactivate:
                // The answer lists the alarms that were disarmed.
                if (await alarms.DisarmAsync(caller, alarm, context).ConfigureAwait(false) is { } disarmed)
                {
                    answer.Alarms.Add(disarmed);
                }

                break;
            default:
                throw EtcdErrors.Unimplemented(
                    "etcdserver: there is no such alarm, or this action is not supported for it"
                );
        }

        answer.Header = store.Header(store.View.Revision);
        return answer;
    }

    /// <summary>
    /// Tries to include the alarms that were raised before this call. A member with a full disk cannot catch up, but
    /// this is exactly when operators ask for the alarms. So it then returns what it knows.
    /// </summary>
    private async Task CatchUpAsync(CancellationToken cancellation)
    {
        if (!store.Raw.Status.HasLeader)
        {
            // Without a leader, it cannot catch up.
            return;
        }

        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(CatchUpMax);
        try
        {
            await store.Raw.ReadAsync(timeLimit.Token).ConfigureAwait(false);
        }
        catch (Exception error)
            when (error is StoreException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The list then has what this member knows.
        }
    }

    /// <summary>
    /// Snapshots replace the files of the key space, so there is nothing to defragment.
    /// </summary>
    public override Task<DefragmentResponse> Defragment(DefragmentRequest request, ServerCallContext context) =>
        Task.FromResult(new DefragmentResponse());

    public override Task<HashResponse> Hash(HashRequest request, ServerCallContext context) =>
        ReadAllAsync(HashNow, context);

    public override Task<HashKVResponse> HashKV(HashKVRequest request, ServerCallContext context) =>
        ReadAllAsync(() => HashNow(request), context);

    public override Task Snapshot(
        SnapshotRequest request,
        IServerStreamWriter<SnapshotResponse> responseStream,
        ServerCallContext context
    ) =>
        backups.RunAsync(async isFurther =>
        {
            // A single backup must always be possible, so only further ones count.
            if (isFurther)
            {
                GrpcCharges.Retain(context.GetHttpContext(), BackendStream.KeptBytes(store.View));
            }

            await audit.RecordAsync(new("backup.save", "") { Detail = "etcd's format" }, context.Context());
            await BackendStream.SendAsync(
                maintenance,
                cluster,
                store.Raw.Time,
                responseStream,
                context.CancellationToken
            );
        });

    public override Task<DowngradeResponse> Downgrade(DowngradeRequest request, ServerCallContext context)
    {
        var caller = store.Enter(context);
        return downgrades.RequestAsync(caller, request, context.CancellationToken);
    }

    public override async Task<MoveLeaderResponse> MoveLeader(MoveLeaderRequest request, ServerCallContext context)
    {
        var status = store.Raw.Status;
        if (status.LeaderId != status.MemberId)
        {
            throw EtcdErrors.NotLeader();
        }

        if (request.TargetID != status.MemberId)
        {
            try
            {
                await audit.RecordAsync(new("member.lead", $"{request.TargetID:x}"), context.Context());
                await cluster.HandOverAsync(request.TargetID, context.CancellationToken).ConfigureAwait(false);
            }
            catch (StoreException exception)
            {
                throw EtcdErrors.From(exception);
            }
        }

        return new MoveLeaderResponse();
    }

    private Task<T> ReadAllAsync<T>(Func<T> work, ServerCallContext context) =>
        store
            .LongReads.RunAsync(LongReads.IsLong(store.View), context.GetHttpContext(), work, context.CancellationToken)
            .AsTask();

    private HashResponse HashNow()
    {
        var view = store.View;
        var error = view.Hash(view.Revision, out var hash);
        return error == StoreError.None
            ? new() { Header = store.Header(view.Revision), Hash = hash }
            : throw EtcdErrors.From(error);
    }

    private HashKVResponse HashNow(HashKVRequest request)
    {
        for (var attempt = 1; ; attempt++)
        {
            var view = store.View;
            var revision = request.Revision <= 0 ? view.Revision : request.Revision;
            var error = RevisionHash.Of(view, revision, out var hash);
            if (error == StoreError.None)
            {
                return new HashKVResponse
                {
                    Header = store.Header(view.Revision),
                    Hash = hash,
                    CompactRevision = view.CompactedRevision == 0 ? NeverCompacted : view.CompactedRevision,
                    HashRevision = revision,
                };
            }

            // The newest revision is never compacted. A compaction happened during the calculation, and the new state
            // can be read now.
            if (request.Revision > 0 || error != StoreError.Compacted || attempt == HashAttempts)
            {
                throw EtcdErrors.From(error);
            }
        }
    }
}
