using Concord.Raft;
using Concord.Simulator.Hosts;
using Concord.Simulator.Runs;

namespace Concord.Simulator.Faults;

/// <summary>
/// Does what operators do to a cluster. They add, promote, replace and remove members, also several in one step. They
/// transfer leadership. They replace a member with a damaged disk by a new one.
/// </summary>
internal sealed class Operators(Simulation world, Dice dice)
{
    private Membership _committed = Membership.Empty;

    /// <summary>The time between two actions, in microseconds.</summary>
    private const long Round = RunSettings.Second / 2;

    public static SimulatedHost? LeaderOf(Simulation world) =>
        world
            .Hosts.Where(host => host.IsRunning && host.Process!.Node.Role == RaftRole.Leader)
            .MaxBy(host => host.Process!.Node.Term.Value);

    /// <summary>
    /// True if no member is damaged. An operator removes members only then, because a damaged member must be replaced
    /// first.
    /// </summary>
    private bool IsWhole => !world.Hosts.Any(host => !host.IsRetired && (host.IsTampered || host.IsDamaged));

    public void Begin() => world.Events.After(Round, () =>
        {
            LookAfter();
            Begin();
        });

    /// <summary>A configuration was committed.</summary>
    public void Committed(Membership membership)
    {
        _committed = membership;
        foreach (var host in world.Hosts)
        {
            host.WasMember |= IsMemberOf(membership, host.Id);
        }
    }

    public void TransferLeadership()
    {
        if (LeaderOf(world) is not { } leader)
        {
            return;
        }

        var target = dice.Pick(world.Hosts).Id;
        world.Trace.Note($"{leader.Id} is asked to hand over to {target}");
        leader.Process!.Call(() => leader.Process?.Node.TransferLeadership(target));
    }

    public bool IsMember(MemberId member) => IsMemberOf(_committed, member);

    /// <summary>Takes a backup from a member, whatever its state, and reads it for some time.</summary>
    public void Export(SimulatedHost host)
    {
        if (host.Process is not { } process)
        {
            return;
        }

        world.Trace.Note($"{host.Identity.Name} is asked for a backup");
        process.Export(export =>
        {
            world.Figures.Exports++;
            world.StateChecks.Compare(host, export.Metadata.Index, export.View);
            process.After(dice.Around(100_000), export.Dispose);
        });
    }

    /// <summary>Stops a member in an orderly way, as for an update. It is started again soon.</summary>
    public void Restart(SimulatedHost host)
    {
        if (host.Process is not { } process || world.Hosts.Any(other => !other.IsRetired && !other.IsRunning))
        {
            return;
        }

        world.Trace.Note($"{host.Identity.Name} is asked to stop");
        process.Stop();
    }

    /// <summary>Lets a member announce its address to the cluster.</summary>
    public void Announce(SimulatedHost host)
    {
        if (host.Process is not { } process || !IsMember(host.Id))
        {
            return;
        }

        world.Trace.Note($"{host.Identity.Name} announces itself");
        process.Announce($"http://n{host.Number}:{dice.Below(1000)}");
    }

    public void ChangeMembership()
    {
        if (LeaderOf(world) is not { } leader || world.Hosts.Count > Simulation.HostsMax - 8)
        {
            return;
        }

        if (!IsWhole)
        {
            return;
        }

        var membership = leader.Process!.Raft.Membership;
        if (membership.IsJoint)
        {
            leader.Process.ChangeMembership([], JointMode.Auto);
            return;
        }

        var changes = Changes(membership);
        if (changes.Length == 0)
        {
            return;
        }

        var mode = dice.Pick([JointMode.Auto, JointMode.Auto, JointMode.Joint, JointMode.JointExplicit]);
        Propose(leader, changes, mode, () => IsWhole);
    }

    /// <summary>
    /// Moves the cluster from a store to its servers, or from them to a new store, one step at a time.
    /// </summary>
    public void MoveStore()
    {
        if (LeaderOf(world) is not { } leader || leader.Process!.Raft.Membership is not { IsJoint: false } membership)
        {
            return;
        }

        // A real server leaves its store only when the move is committed, because a crash can undo the last step.
        if (
            !membership.IsDecidedByStores
            && leader.Process.Node.AppliedMembership is { IsJoint: true } or { IsDecidedByStores: true }
        )
        {
            return;
        }

        var learner = membership.Learners.FirstOrDefault(static member => member.IsStore);
        MemberChange[] changes =
            membership.IsDecidedByStores
                ?
                [
                    .. membership.Learners.Select(static server => new MemberChange(MemberChangeKind.AddVoter, server)),
                    new(MemberChangeKind.Remove, membership.Voters[0]),
                ]
            : learner.IsNone ? [new(MemberChangeKind.AddLearner, world.AddStore().Id)]
            :
            [
                new(MemberChangeKind.AddVoter, learner),
                .. membership.Voters.Select(static server => new MemberChange(MemberChangeKind.AddLearner, server)),
            ];
        Propose(leader, changes, JointMode.Auto);
    }

    private MemberChange[] Changes(Membership membership)
    {
        var voters = membership.Voters;
        if (world.RunSettings.VotersMax == 1)
        {
            return membership.Learners.Count < 2
                ? [Add(MemberChangeKind.AddLearner)]
                : [new(MemberChangeKind.Remove, dice.Pick(membership.Learners))];
        }

        switch (dice.Below(6))
        {
            case 0 when voters.Count < world.RunSettings.VotersMax:
                return [Add(MemberChangeKind.AddLearner)];
            case 1 when membership.Learners.Count > 0:
                return [new(MemberChangeKind.AddVoter, dice.Pick(membership.Learners))];
            case 2 when voters.Count > 2:
                return [new(MemberChangeKind.Remove, dice.Pick(voters))];
            case 3:
                return [new(MemberChangeKind.Remove, dice.Pick(voters)), Add(MemberChangeKind.AddVoter)];
            case 4 when voters.Count <= world.RunSettings.VotersMax - 2:
                return [Add(MemberChangeKind.AddVoter), Add(MemberChangeKind.AddVoter)];
            case 5 when voters.Count > 3:
                return [new(MemberChangeKind.Remove, voters[0]), new(MemberChangeKind.AddLearner, voters[1])];
            default:
                return [];
        }
    }

    private MemberChange Add(MemberChangeKind kind)
    {
        var host = world.AddHost(Membership.Empty);
        host.Start();
        return new(kind, host.Id);
    }

    private void Propose(SimulatedHost leader, MemberChange[] changes, JointMode mode, Func<bool>? isWanted = null)
    {
        world.Figures.MembershipChanges++;
        world.Trace.Note(
            $"{leader.Id} is asked to "
                + $"{string.Join(", ", changes.Select(change => $"{change.Kind} {change.Member}"))} ({mode})"
        );
        leader.Process!.ChangeMembership(changes, mode, isWanted);
    }

    private void LookAfter()
    {
        Retire();
        if (LeaderOf(world) is not { } leader || !leader.Process!.Node.IsLeading)
        {
            return;
        }

        var membership = leader.Process.Raft.Membership;
        if (membership.IsJoint)
        {
            if (world.Nemesis.IsHealed && !membership.AutoLeave)
            {
                leader.Process.ChangeMembership([], JointMode.Auto);
            }

            return;
        }

        var damaged = world.Hosts.FirstOrDefault(host =>
            host.IsDamaged && !host.IsRetired && IsMemberOf(membership, host.Id)
        );
        if (damaged is not null && world.Hosts.Count < Simulation.HostsMax)
        {
            var kind = membership.Learners.Contains(damaged.Id)
                ? MemberChangeKind.AddLearner
                : MemberChangeKind.AddVoter;
            var fresh = world.Hosts.FirstOrDefault(host =>
                host is { IsRunning: true, IsReserve: true, WasMember: false }
            ) ?? AddReserve();
            Propose(leader, [new(MemberChangeKind.Remove, damaged.Id), new(kind, fresh.Id)], JointMode.Auto);
        }
    }

    /// <summary>Returns a new host to add. It is the same one until a change with it is accepted.</summary>
    private SimulatedHost AddReserve()
    {
        var host = world.AddHost(Membership.Empty);
        host.IsReserve = true;
        host.Start();
        return host;
    }

    /// <summary>Permanently stops all hosts that the committed configuration has removed.</summary>
    private void Retire()
    {
        foreach (var host in world.Hosts)
        {
            if (!IsMemberOf(_committed, host.Id) && !host.IsRetired && host.WasMember)
            {
                world.Trace.Note($"{host.Identity.Name} is no longer a member and is switched off");
                host.IsRetired = true;
                host.Crash(CrashKind.Kill);
            }
        }
    }

    private static bool IsMemberOf(Membership membership, MemberId id) =>
        membership.Voters.Contains(id)
        || membership.OutgoingVoters.Contains(id)
        || membership.Learners.Contains(id)
        || membership.NextLearners.Contains(id);
}
