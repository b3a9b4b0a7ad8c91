using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// Checks and proposes changes of membership, promotes learners that have caught up, and answers when a change is
/// complete.
/// </summary>
internal sealed class MembershipChanges(NodeOptions options, RaftCore raft, PendingCommands pending, Membership applied)
{
    private readonly NodeOptions _options = options;
    private readonly RaftCore _raft = raft;
    private readonly PendingCommands _pending = pending;
    private readonly List<RequestToken> _waitingForLeave = [];
    private readonly AbsentMembers _absent = new(options, raft);

    /// <summary>Members that have been silent since a message to them was lost.</summary>
    private readonly HashSet<MemberId> _unreachable = [];

    /// <summary>The newest committed configuration that was applied.</summary>
    public Membership Applied { get; private set; } = applied;

    public void Lost(MemberId member) => _unreachable.Add(member);

    public void Heard(MemberId member)
    {
        _unreachable.Remove(member);
        _absent.Heard(member);
    }

    /// <summary>Removes members that have not responded for a long time.</summary>
    public void Tick()
    {
        _absent.Tick();
        if (_absent.TakeLongAbsent() is { Length: > 0 } leaving)
        {
            // This is refused while another change is in progress. The members are then removed a little later.
            _ = _raft.ProposeMembership(
                new([.. Removing(leaving)], Context: MemberDirectory.Of(_raft.Membership).Without(leaving).Encode())
            );
        }
    }

    public void Propose(
        RequestToken token,
        IReadOnlyList<MemberChange> changes,
        JointMode mode,
        IReadOnlyDictionary<MemberId, MemberInfo> info,
        NodeEffects effects
    )
    {
        if (_raft.Role != RaftRole.Leader)
        {
            effects.Changes.Add(new(token, RequestOutcome.NotLeader, null));
            return;
        }

        // An unknown kind of change is refused first, because the checks below would mistake it for another one.
        var fault = new MembershipChange(changes, mode).FindUnknown()
            ?? info.Values.Select(MemberDirectory.Fault).FirstOrDefault(fault => fault is not null);
        if (fault is not null)
        {
            effects.Changes.Add(new(token, RequestOutcome.InvalidChange, fault));
            return;
        }

        if (
            info.Keys.FirstOrDefault(member => !IsMember(member) && changes.All(change => change.Member != member)) is
            { IsNone: false } stranger
        )
        {
            effects.Changes.Add(new(token, RequestOutcome.InvalidChange, $"{stranger} is not a member"));
            return;
        }

        if (changes.Any(change => change.Kind == MemberChangeKind.AddVoter && IsLateLearner(change.Member)))
        {
            effects.Changes.Add(new(token, RequestOutcome.LearnerNotReady, null));
            return;
        }

        var directory = MemberDirectory.Of(_raft.Membership).Within(_raft.Membership);
        if (
            changes.FirstOrDefault(change =>
                change.Kind != MemberChangeKind.Remove && directory.Removed.Contains(change.Member)
            ) is
            { Member.IsNone: false } returning
        )
        {
            effects.Changes.Add(
                new(
                    token,
                    RequestOutcome.InvalidChange,
                    $"{returning.Member} was removed, and ids are never reused; add it under a new one"
                )
            );
            return;
        }

        if (QuorumGuard.Check(_raft, _unreachable, directory, changes) is not RequestOutcome.Done and var refusal)
        {
            effects.Changes.Add(new(token, refusal, null));
            return;
        }

        var staysInStore =
            _raft.Membership.IsDecidedByStores && changes.All(change => change.Kind != MemberChangeKind.AddVoter);
        foreach (var (member, facts) in info)
        {
            // A member that asks to promote a voter does not know yet that the promotion has happened.
            var isVoter = _raft.Membership.Voters.Contains(member) || staysInStore;
            directory = directory.With(
                member,
                facts.CompletedBy(directory[member]) with
                {
                    BecomesVoter = facts.BecomesVoter && !isVoter,
                    Replaces = isVoter ? MemberId.None : facts.Replaces,
                }
            );
        }

        var absent = _absent.MakeRoomFor(directory, changes, [.. info.Keys]);
        directory = directory.Without(absent);
        if (SharedAddress(directory, changes) is { } shared)
        {
            effects.Changes.Add(
                new(token, RequestOutcome.InvalidChange, $"two members would have the address {shared}")
            );
            return;
        }

        MemberId[] leaving =
        [
            .. changes
                .GroupBy(change => change.Member)
                .Select(of => of.Last())
                .Where(last => last.Kind == MemberChangeKind.Remove && IsMember(last.Member))
                .Select(last => last.Member),
        ];
        directory = directory.WithRemoved(leaving);

        // The type matters: a null array would become empty memory, which would erase what is known.
        var context =
            info.Count > 0 || leaving.Length > 0 || absent.Length > 0
                ? directory.Encode()
                : (ReadOnlyMemory<byte>?)null;
        var proposal = _raft.ProposeMembership(new([.. changes, .. Removing(absent)], mode, context));
        if (proposal.Accepted)
        {
            _pending.Add(proposal.FirstIndex, proposal.Term, token);
            return;
        }

        effects.Changes.Add(new(token, proposal.Refusal.Outcome(), proposal.Reason));
    }

    /// <summary>
    /// Promotes learners that are to become voters as soon as they have caught up, and removes the members that they
    /// replace.
    /// </summary>
    public void Promote()
    {
        if (_raft.Membership.Learners.Count == 0 || _raft.Membership.IsDecidedByStores)
        {
            return;
        }

        var directory = MemberDirectory.Of(_raft.Membership);
        var changes = new List<MemberChange>();
        foreach (
            var learner in _raft.Membership.Learners.Where(learner =>
                directory[learner].BecomesVoter && !IsLateLearner(learner)
            )
        )
        {
            changes.Add(new(MemberChangeKind.AddVoter, learner));
            if (directory[learner].Replaces is { IsNone: false } replaced)
            {
                changes.Add(new(MemberChangeKind.Remove, replaced));
                directory = directory.WithRemoved([replaced]);
            }

            directory = directory.With(
                learner,
                directory[learner] with
                {
                    BecomesVoter = false,
                    Replaces = MemberId.None,
                }
            );
        }

        if (changes.Count > 0 && QuorumGuard.Check(_raft, _unreachable, directory, changes) == RequestOutcome.Done)
        {
            // This is refused while another change is in progress. The next tick tries again.
            _ = _raft.ProposeMembership(new(changes, Context: directory.Encode()));
        }
    }

    public void Apply(in LogEntry entry, RequestToken? token, NodeEffects effects)
    {
        // Raft has decoded it before, when the entry came into the log.
        Applied = MembershipCodec.Decode(entry.Data)!;
        if (token is { } waiting)
        {
            _waitingForLeave.Add(waiting);
        }

        AnswerChanges(effects);
    }

    public void Installed(Membership membership, NodeEffects effects)
    {
        Applied = membership;
        AnswerChanges(effects);
    }

    private void AnswerChanges(NodeEffects effects)
    {
        // The change is complete only after the entry that ends the joint configuration.
        if (Applied is not { IsJoint: true, AutoLeave: true })
        {
            effects.Changes.AddRange(
                _waitingForLeave.Select(one => new MembershipAnswer(one, RequestOutcome.Done, null))
            );
            _waitingForLeave.Clear();
        }
    }

    private static IEnumerable<MemberChange> Removing(IEnumerable<MemberId> members) =>
        members.Select(static member => new MemberChange(MemberChangeKind.Remove, member));

    /// <summary>
    /// A peer address that two members would share, so that only one of them could be reached; null if there is none.
    /// </summary>
    private static string? SharedAddress(MemberDirectory directory, IReadOnlyList<MemberChange> changes) =>
        directory
            .Members.Where(member => !changes.Contains(new(MemberChangeKind.Remove, member.Key)))
            .SelectMany(member => member.Value.PeerUrls.Distinct())
            .GroupBy(url => url)
            .FirstOrDefault(group => group.Count() > 1)
            ?.Key;

    private bool IsMember(MemberId member) =>
        _raft.Membership.Voters.Contains(member)
        || _raft.Membership.OutgoingVoters.Contains(member)
        || _raft.Membership.Learners.Contains(member);

    /// <summary>
    /// Whether a member is a learner that lacks too much of the log to vote. The leader itself may be a learner for a
    /// while: it leads until the change that demotes it is committed, and it never lacks entries.
    /// </summary>
    private bool IsLateLearner(MemberId member)
    {
        if (_raft.Role != RaftRole.Leader || member == _raft.Id || !_raft.Membership.Learners.Contains(member))
        {
            return false;
        }

        var status = _raft.Followers.First(follower => follower.Member == member);
        return status.Mode != ReplicationMode.Replicate
            || !status.Active
            || _raft.LastIndex - status.Match > _options.PromotionLagEntries;
    }
}
