using Grpc.Core;
using Etcd = Concord.Protocol.Etcd;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Cluster;

/// <summary>The cluster: its members and their state.</summary>
public sealed class ClusterClient
{
    private readonly Etcd.Cluster.ClusterClient _cluster;
    private readonly Etcd.Maintenance.MaintenanceClient _maintenance;
    private readonly V1.Cluster.ClusterClient _administration;
    private readonly int _endpoints;

    internal ClusterClient(CallInvoker invoker, int endpoints)
    {
        _endpoints = endpoints;
        _administration = new V1.Cluster.ClusterClient(invoker);
        _cluster = new Etcd.Cluster.ClusterClient(invoker);
        _maintenance = new Etcd.Maintenance.MaintenanceClient(invoker);
    }

    /// <summary>
    /// The members as the answering server knows them. It does not have to reach the others for this.
    /// </summary>
    public async Task<IReadOnlyList<Member>> ListMembersAsync(CancellationToken cancellationToken = default)
    {
        var response = await _cluster
            .MemberListAsync(new(), cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return
        [
            .. response.Members.Select(member => new Member
            {
                Id = member.ID,
                Name = member.Name,
                PeerUrls = [.. member.PeerURLs],
                ClientUrls = [.. member.ClientURLs],
                IsLearner = member.IsLearner,
            }),
        ];
    }

    /// <summary>
    /// The state of the server that answers. To ask a certain server, use a client with only its endpoint.
    /// </summary>
    public async Task<MemberStatus> GetStatusAsync(CancellationToken cancellationToken = default)
    {
        using var call = _maintenance.StatusAsync(new(), cancellationToken: cancellationToken);
        var response = await call.ResponseAsync.ConfigureAwait(false);
        return new()
        {
            MemberId = response.Header.MemberId,
            ClusterId = response.Header.ClusterId,
            Version = response.Version,
            ConcordVersion = call.GetTrailers().GetValue(V1.ConcordHeaders.Version),
            LeaderId = response.Leader,
            IsLearner = response.IsLearner,
            Revision = response.Header.Revision,
            Term = response.RaftTerm,
            AppliedIndex = response.RaftAppliedIndex,
            SizeBytes = response.DbSize,
            SizeInUseBytes = response.DbSizeInUse,
            QuotaBytes = response.DbSizeQuota,
            Errors = [.. response.Errors],
        };
    }

    /// <summary>Background work that is failing, such as a mirror. This needs no leader.</summary>
    public async Task<IReadOnlyList<ClusterProblem>> ListProblemsAsync(CancellationToken cancellationToken = default)
    {
        var response = await _administration
            .ListProblemsAsync(new(), cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return
        [
            .. response.Problems.Select(static one => new ClusterProblem(one.Kind, one.Name, one.Summary, one.Detail)),
        ];
    }

    /// <summary>The members that the majority has agreed on. This needs a leader.</summary>
    public async Task<ClusterMembership> GetMembershipAsync(CancellationToken cancellationToken = default)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                var response = await _administration
                    .ListMembersAsync(new(), cancellationToken: cancellationToken)
                    .ResponseAsync.ConfigureAwait(false);
                return new(response.ClusterId, response.LeaderId, [.. response.Members.Select(Of)])
                {
                    HasEngine = response.HasEngine,
                };
            }
            catch (ConcordServerException error) when (error.Status == StatusCode.Unavailable && attempt < _endpoints)
            {
                // A member that was removed or disconnected has no leader, but the next one may have one.
            }
        }
    }

    /// <summary>
    /// Adds and removes members in one step. A new voter gets its vote automatically when it has caught up. After a
    /// <see cref="ConcordUnavailableException"/>, list the members before you try again, because the change may have
    /// happened.
    /// </summary>
    public async Task<Reconfiguration> ReconfigureAsync(
        IReadOnlyList<NewMember> add,
        IReadOnlyList<ulong> remove,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(add);
        ArgumentNullException.ThrowIfNull(remove);
        var request = new V1.ReconfigureRequest();
        request.Add.AddRange(
            add.Select(one =>
            {
                var addition = new V1.MemberAddition { IsLearner = one.IsLearner, Replaces = one.Replaces };
                addition.PeerUrls.AddRange(one.PeerUrls);
                return addition;
            })
        );
        request.Remove.AddRange(remove);
        var response = await _administration
            .ReconfigureAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new(response.Added, response.LeaderId, [.. response.Members.Select(Of)]);
    }

    /// <summary>Gives a learner that has caught up its vote.</summary>
    public async Task PromoteAsync(ulong member, CancellationToken cancellationToken = default) =>
        await _cluster
            .MemberPromoteAsync(new() { ID = member }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);

    /// <summary>
    /// Transfers leadership to another voter. Only the leader can do this, so use a client with only its address.
    /// </summary>
    /// <param name="target">The id of the new leader. 0: the best candidate.</param>
    public async Task MoveLeaderAsync(ulong target, CancellationToken cancellationToken = default) =>
        await _maintenance
            .MoveLeaderAsync(new() { TargetID = target }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);

    /// <summary>
    /// Begins a copy of everything in the cluster at one revision. Writes continue meanwhile. The copy comes from the
    /// first endpoint that answers.
    /// </summary>
    /// <param name="local">True: copy the data of this member, even without a leader. False: the copy contains every
    /// write that was acknowledged before the call.</param>
    public async Task<SnapshotDownload> SaveSnapshotAsync(
        bool local = false,
        CancellationToken cancellationToken = default
    )
    {
        for (var attempt = 1; ; attempt++)
        {
            var call = _administration.SaveSnapshot(new() { Local = local }, cancellationToken: cancellationToken);
            try
            {
                return await SnapshotDownload.BeginAsync(call, cancellationToken).ConfigureAwait(false);
            }
            catch (ConcordUnavailableException) when (attempt < _endpoints)
            {
                // The copy has not begun, so another endpoint can do it.
                call.Dispose();
            }
            catch
            {
                call.Dispose();
                throw;
            }
        }
    }

    private static Member Of(V1.ClusterMember member) =>
        new()
        {
            Id = member.Id,
            Name = member.Name,
            PeerUrls = [.. member.PeerUrls],
            ClientUrls = [.. member.ClientUrls],
            IsLearner = member.IsLearner,
            BecomesVoter = member.BecomesVoter,
            Replaces = member.Replaces,
        };
}
