using Concord.Node;
using Concord.Raft;
using Concord.Replica;
using Concord.Settings;
using Concord.Store;

namespace Concord.Server.Administration;

/// <summary>
/// Lets servers join by themselves while a store orders the changes. A server without contact to a leader writes its
/// name and address into the store, because the leader may not know it, or may look for it at an old address.
/// </summary>
internal sealed class EngineJoining(LocalReplica replica, ServerOptions options, EngineLog log)
{
    /// <summary>
    /// Where a server writes its data. If two write at once, one waits a little longer.
    /// </summary>
    private const string Place = "joining";

    /// <summary>
    /// The number of steps without a leader after which the server checks for the reason. An election takes fewer
    /// steps.
    /// </summary>
    private const int StepsAlone = 20;

    private IReadOnlyList<ClusterMember> _members = [];
    private int _stepsAlone;
    private string? _refused;

    private MemberId Self => new(replica.Status.MemberId);

    public async Task StepAsync(ClusterEngine engine, CancellationToken cancellation)
    {
        if (replica.LeaderId == 0)
        {
            var own = MemberDirectory.Empty.With(Self, EngineFounding.Describe(options));
            engine.Store.SavePiece(Place, 0, own.Encode());
            if (++_stepsAlone == StepsAlone)
            {
                await ExplainAsync(engine, cancellation).ConfigureAwait(false);
            }

            return;
        }

        _stepsAlone = 0;
        if (!replica.Status.Leads)
        {
            _members = [];
            return;
        }

        ReportLeft();

        // Loading counts as a large transfer. A stall of the store during it would raise the timeout of all of them.
        if (engine.Store.CountPieces(Place) == 0 || engine.Store.LoadPiece(Place, 0) is not { } asked)
        {
            return;
        }

        // A server that is not admitted now will ask again. An unreadable request is deleted too.
        engine.Store.Remove(Place);
        foreach (var (id, info) in MemberDirectory.Of(Membership.Empty with { Context = asked }).Members)
        {
            await AdmitAsync(id, info, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Adds a server, or updates its address.</summary>
    private async Task AdmitAsync(MemberId id, MemberInfo info, CancellationToken cancellation)
    {
        var membership = replica.Membership;
        var directory = MemberDirectory.Of(membership);
        var isMember = membership.Learners.Contains(id);
        if (directory.Removed.Contains(id) || (isMember && directory[id].PeerUrls.SequenceEqual(info.PeerUrls)))
        {
            return;
        }

        // Other members with this address no longer use it, unless they are running.
        var others = ClusterEngine.EarlierSelves(directory, id, info);
        if (others.Contains(Self) || others.Any(replica.IsConnected))
        {
            if (_refused != info.PeerUrls[0])
            {
                _refused = info.PeerUrls[0];
                log.AddressTaken(info.Name, info.PeerUrls[0]);
            }

            return;
        }

        await replica
            .ChangeMembershipAsync(
                isMember ? [] : [new(MemberChangeKind.AddLearner, id)],
                new Dictionary<MemberId, MemberInfo>
                {
                    [id] = isMember ? directory[id] with { PeerUrls = info.PeerUrls } : info,
                },
                cancellation
            )
            .ConfigureAwait(false);
        log.Joined(info.Name, string.Join(',', info.PeerUrls));
    }

    /// <summary>Silent members are removed automatically (<see cref="NodeOptions.AbsenceTicks"/>).</summary>
    private void ReportLeft()
    {
        var removed = MemberDirectory.Of(replica.Membership).Removed;
        var members = replica.Members;
        foreach (
            var left in _members.Where(one =>
                !removed.Contains(new(one.Id)) && members.All(member => member.Id != one.Id)
            )
        )
        {
            log.Left(left.Name, string.Join(',', left.PeerUrls));
        }

        _members = members;
    }

    /// <summary>Another server leads, as the store shows, but this one does not hear it.</summary>
    private async Task ExplainAsync(ClusterEngine engine, CancellationToken cancellation)
    {
        var found = await engine.ReadAsync(cancellation).ConfigureAwait(false);
        if (found.Record is { Vote: { IsNone: false, IsStore: false } leader } record && leader != Self)
        {
            var info = MemberDirectory.Of(record.Membership)[leader];
            log.Unheard(
                info.Name,
                string.Join(',', info.PeerUrls),
                string.Join(',', EngineFounding.Describe(options).PeerUrls)
            );
        }
    }
}
