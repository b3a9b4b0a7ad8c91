using Concord.Simulator.Hosts;
using Concord.Simulator.Network;
using Concord.Simulator.Runs;

namespace Concord.Simulator.Faults;

/// <summary>
/// Causes faults in the cluster until it is told to stop. The seed determines their times and kinds. Each run also has
/// its own weight for each kind, so that some runs have many faults of one kind and none of another.
/// </summary>
internal sealed class Nemesis
{
    private readonly Simulation _world;
    private readonly Dice _dice;
    private readonly DiskFaultPlan _disks;
    private readonly Operators _operators;
    private readonly List<Action<SimulatedHost>> _kinds = [];
    private readonly long _pause;
    private readonly bool _mayLoseQuorum;

    public Nemesis(Simulation world, Dice dice)
    {
        _world = world;
        _dice = dice;
        _disks = new(world, dice.Fork());
        _operators = new(world, dice.Fork());
        _pause = dice.Pick<long>([200, 500, 1_000, 2_000, 5_000]) * 1000;
        _mayLoseQuorum = dice.Below(4) == 0;
        Weigh(3, Crash);
        Weigh(2, CrashInWrite);
        Weigh(2, DisturbKinds);
        Weigh(2, _ => ChangeLeadersWithoutEntries());
        Weigh(1, _operators.Export);
        Weigh(1, _operators.Announce);
        Weigh(1, _operators.Restart);
        Weigh(2, Pause);
        Weigh(2, Partition);
        Weigh(2, _ => StrandLeader());
        Weigh(1, _ => StrandSuccessor());
        Weigh(3, Repair);
        Weigh(1, Flap);
        Weigh(1, CutClients);
        Weigh(1, _disks.Slow);
        Weigh(1, _disks.FailFlush);
        Weigh(1, _disks.Fill);
        int first = _kinds.Count;
        Weigh(1, host => _disks.Damage(host));
        Weigh(2, _ => _operators.ChangeMembership());
        Weigh(1, _ => _operators.TransferLeadership());
        if (world.Store is not null)
        {
            // Damaged disks and members that come and go are tested without a store.
            _kinds.RemoveRange(first, _kinds.Count - first);
            Weigh(1, _ => _operators.TransferLeadership());
            Weigh(5, _ => _operators.MoveStore());
            Weigh(2, CutStore);
            Weigh(1, _ => StopStore());
        }
    }

    public bool IsHealed { get; private set; }

    public Operators Operators => _operators;

    public void Begin()
    {
        Plan();
        _operators.Begin();
    }

    public void Heal()
    {
        IsHealed = true;
        _world.Store?.Heal();
        _world.Trace.Note("faults end");
        _world.Network.Heal();
        foreach (var host in _world.Hosts)
        {
            host.PausedUntil = 0;
            DiskFaultPlan.Heal(host);
            StartAgain(host);
        }
    }

    /// <summary>A process has ended. It is restarted after some time.</summary>
    public void Stopped(SimulatedHost host, CrashKind kind)
    {
        if (!host.IsRunning)
        {
            return;
        }

        _world.Figures.Crashes++;
        _world.Figures.LostWrites += kind == CrashKind.PowerLoss ? host.Process!.Disk.AppendedCount : 0;
        host.Crash(kind);
        _world.Events.After(_dice.Around(_dice.Pick<long>([50, 500, 3_000]) * 1000), () => StartAgain(host));
    }

    /// <summary>A snapshot uses up the bandwidth of a link, so that answers to heartbeats are delayed.</summary>
    public void DelayAnswers(int receiver, int sender)
    {
        var link = _world.Network.Link(receiver, sender);
        if (IsHealed || link.Late != MessageKinds.None || !_dice.Chance(300))
        {
            return;
        }

        link.Late = MessageKinds.HeartbeatAnswers;
        _world.Events.After(_dice.Around(1_000_000), () => link.Late = MessageKinds.None);
    }

    /// <summary>
    /// A snapshot transfer is rare and short, so few faults would hit it by chance. Returns the number of frames after
    /// which the connection breaks, or 0 if it does not break.
    /// </summary>
    public int FramesUntilBreak() => !IsHealed && _dice.Chance(300) ? _dice.Between(1, _dice.Pick([5, 30])) : 0;

    /// <summary>A rare kind of write is about to happen, so this is a good time for a crash.</summary>
    public void MayCrashDuringWrite(SimulatedHost host, int perMille = 100)
    {
        if (!IsHealed && _dice.Chance(perMille))
        {
            host.Disk.Faults.CrashAtOperation = host.Disk.Operations + 1 + _dice.Below(12);
        }
    }

    public static void StartAgain(SimulatedHost host)
    {
        if (!host.IsRunning && !host.IsRetired && !host.IsDamaged)
        {
            host.Start();
        }
    }

    private void Weigh(int usual, Action<SimulatedHost> kind)
    {
        for (int weight = usual * _dice.Pick([0, 1, 1, 3]); weight > 0; weight--)
        {
            _kinds.Add(kind);
        }
    }

    private void Plan() => _world.Events.After(_dice.Around(_pause), () =>
        {
            if (IsHealed || _kinds.Count == 0)
            {
                return;
            }

            var hosts = _world.Hosts.Where(host => !host.IsRetired).ToList();
            _dice.Pick(_kinds)(_dice.Pick(hosts));
            Plan();
        });

    private void Crash(SimulatedHost host)
    {
        int up = _world.Hosts.Count(other => other.IsRunning),
            of = _world.Hosts.Count(other => !other.IsRetired);
        if (!host.IsRunning || (!_mayLoseQuorum && up - 1 <= of / 2 && of > 1))
        {
            return;
        }

        var kind = _dice.Flip() ? CrashKind.Kill : CrashKind.PowerLoss;
        _world.Trace.Note($"{host.Identity.Name} crashes ({kind})");
        Stopped(host, kind);
        if (_dice.Below(10) == 0)
        {
            foreach (var other in _world.Hosts.Where(other => other.IsRunning).ToList())
            {
                _world.Trace.Note($"{other.Identity.Name} crashes too");
                Stopped(other, kind);
            }
        }
    }

    /// <summary>Ends a process between two operations of its disk.</summary>
    private void CrashInWrite(SimulatedHost host)
    {
        int up = _world.Hosts.Count(other => other.IsRunning),
            of = _world.Hosts.Count(other => !other.IsRetired);
        if (!host.IsRunning || (!_mayLoseQuorum && up - 1 <= of / 2 && of > 1))
        {
            return;
        }

        host.Disk.Faults.CrashAtOperation = host.Disk.Operations + 1 + _dice.Below(_dice.Pick([3, 30]));
    }

    /// <summary>Loses or delays some kinds of messages from or to one member. All other messages arrive.</summary>
    private void DisturbKinds(SimulatedHost host)
    {
        var kinds = (MessageKinds)(1 << _dice.Below(12)) | (MessageKinds)(_dice.Flip() ? 0 : 1 << _dice.Below(12));
        bool isSender = _dice.Flip(),
            isLost = _dice.Flip();
        foreach (var other in _world.Hosts.Where(other => other != host && !other.IsRetired))
        {
            var link = isSender
                ? _world.Network.Link(host.Number, other.Number)
                : _world.Network.Link(other.Number, host.Number);
            (link.Lost, link.Late) = isLost ? (kinds, MessageKinds.None) : (MessageKinds.None, kinds);
        }

        _world.Trace.Note(
            $"{kinds} {(isSender ? "from" : "to")} {host.Identity.Name} are {(isLost ? "lost" : "late")}"
        );
    }

    private void Pause(SimulatedHost host)
    {
        if (!host.IsRunning)
        {
            return;
        }

        // Work that waits for the end of a pause still waits when the faults end. The cluster needs time to agree then.
        long pauseMax = _world.RunSettings.FaultPhase + (10 * RunSettings.Second) - _world.Events.Now;
        long pause = Math.Min(_dice.Around(_dice.Pick<long>([100, 1_000, 4_000]) * 1000), pauseMax);
        _world.Trace.Note($"{host.Identity.Name} pauses for {pause / 1000} ms");
        host.PausedUntil = _world.Events.Now + pause;
    }

    private void Partition(SimulatedHost host)
    {
        bool oneWay = _dice.Below(3) == 0;
        bool isLone = _dice.Flip();
        host = isLone && _dice.Flip() && Faults.Operators.LeaderOf(_world) is { } leader ? leader : host;
        var side = isLone
            ? [host.Number]
            : _world.Hosts.Where(other => !other.IsRetired && _dice.Flip()).Select(other => other.Number).ToList();
        foreach (int a in side)
        {
            foreach (var b in _world.Hosts.Where(other => !side.Contains(other.Number)))
            {
                bool toSide = oneWay && _dice.Flip();
                _world.Network.Link(toSide ? b.Number : a, toSide ? a : b.Number).IsCut = true;
                if (!oneWay)
                {
                    _world.Network.Link(b.Number, a).IsCut = true;
                }
            }
        }

        _world.Trace.Note($"partition {(oneWay ? "one way " : "")}around {string.Join(',', side)}");
    }

    /// <summary>
    /// Cuts the leader off from the other members but not from its clients. The others elect a new leader and take
    /// writes.
    /// </summary>
    private void StrandLeader()
    {
        if (Faults.Operators.LeaderOf(_world) is not { } leader)
        {
            return;
        }

        CutOff(leader);
        _world.Workload.AttachReaders(leader.Number);
        _world.Trace.Note($"{leader.Identity.Name} leads and is cut off from the others, not from its clients");
    }

    /// <summary>Cuts the leader off, and then also its successor, as soon as the others know it.</summary>
    private void StrandSuccessor()
    {
        if (Faults.Operators.LeaderOf(_world) is not { } leader)
        {
            return;
        }

        long term = leader.Process!.Node.Term.Value;
        CutOff(leader);
        _world.Trace.Note($"{leader.Identity.Name} leads and is cut off, and so will be whoever follows it");
        Look(left: 1000);

        void Look(int left) => _world.Events.After(5_000, () =>
            {
                if (IsHealed || left == 0)
                {
                    return;
                }

                if (Faults.Operators.LeaderOf(_world) is { } next && next.Process!.Node.Term.Value > term)
                {
                    CutOff(next);
                    _world.Trace.Note($"{next.Identity.Name} has followed and is cut off");
                }
                else
                {
                    Look(left - 1);
                }
            });
    }

    private void CutOff(SimulatedHost host)
    {
        foreach (var other in _world.Hosts.Where(other => other != host))
        {
            _world.Network.Link(host.Number, other.Number).IsCut = _world
                .Network.Link(other.Number, host.Number)
                .IsCut = true;
        }
    }

    /// <summary>
    /// Changes the leader several times while no entries are delivered, as in figure 8 of the Raft paper. The logs then
    /// end with entries of several terms, and only those of the last leader are valid.
    /// </summary>
    private void ChangeLeadersWithoutEntries()
    {
        if (_world.Network.Lost != MessageKinds.None)
        {
            return;
        }

        _world.Trace.Note("no entries arrive anywhere");
        _world.Network.Lost = MessageKinds.Entries;
        _world.Events.After(_dice.Around(50_000), () => Next(2 + _dice.Below(2)));

        void Next(int left)
        {
            if (IsHealed)
            {
                return;
            }

            _world.Network.RepairLinks();
            if (Faults.Operators.LeaderOf(_world) is { } leader)
            {
                CutOff(leader);
                _world.Trace.Note($"{leader.Identity.Name} leads and is cut off");
            }

            _world.Events.After(_dice.Between(1_000_000, 2_500_000), () =>
            {
                if (left > 1)
                {
                    Next(left - 1);
                }
                else
                {
                    End();
                }
            });
        }

        void End()
        {
            _world.Trace.Note("entries arrive again");
            _world.Network.Lost = MessageKinds.None;
            _world.Events.After(_dice.Around(500_000), _world.Network.RepairLinks);
        }
    }

    private void Repair(SimulatedHost host)
    {
        _world.Network.RepairLinks();
        _world.Trace.Note("links are repaired");
    }

    /// <summary>Cuts and repairs a link many times.</summary>
    private void Flap(SimulatedHost host)
    {
        var other = _dice.Pick(_world.Hosts);
        if (other == host)
        {
            return;
        }

        _world.Trace.Note($"the link between {host.Number} and {other.Number} flaps");
        Flap(
            _world.Network.Link(host.Number, other.Number),
            _world.Network.Link(other.Number, host.Number),
            2 + _dice.Below(20)
        );
    }

    private void Flap(Link there, Link back, int times)
    {
        if (IsHealed)
        {
            return;
        }

        there.IsCut = back.IsCut = times % 2 == 1;
        if (times > 0)
        {
            _world.Events.After(_dice.Around(150_000), () => Flap(there, back, times - 1));
        }
    }

    /// <summary>One server cannot reach the store for some time.</summary>
    private void CutStore(SimulatedHost host)
    {
        var store = _world.Store!;
        _world.Trace.Note($"{host.Identity.Name} cannot reach the store");
        store.Unreachable.Add(host.Number);
        _world.Events.After(_dice.Around(_dice.Pick<long>([300, 2_000]) * 1000), () =>
            store.Unreachable.Remove(host.Number)
        );
    }

    /// <summary>The store stops for some time. It keeps what it has acknowledged.</summary>
    private void StopStore()
    {
        var store = _world.Store!;
        _world.Trace.Note("the store stops");
        store.IsDown = true;
        _world.Events.After(_dice.Around(_dice.Pick<long>([50, 1_000, 3_000]) * 1000), () => store.IsDown = false);
    }

    private void CutClients(SimulatedHost host)
    {
        _world.Trace.Note($"clients cannot reach {host.Identity.Name}");
        for (int client = Simulation.HostsMax + 1; client <= Simulation.HostsMax + 20; client++)
        {
            _world.Network.Link(client, host.Number).IsCut = true;
            _world.Network.Link(host.Number, client).IsCut = _dice.Flip();
        }
    }
}
