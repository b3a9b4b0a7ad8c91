using Concord.Simulator.Hosts;
using Concord.Simulator.Runs;

namespace Concord.Simulator.Faults;

/// <summary>
/// An operator who updates the cluster from release to release while the faults go on. The operator stops one member,
/// installs the other release, and waits until it runs again. Sometimes the operator changes direction and installs the
/// former release again. So two successive releases work together most of the time, and often when the run ends.
/// </summary>
internal sealed class Upgrades
{
    private readonly Simulation _world;
    private readonly Dice _dice;
    private readonly long _pause;

    /// <summary>The releases of this run, oldest first. A run without upgrades has one.</summary>
    private readonly Release[] _releases;

    /// <summary>
    /// The older of the two releases in use. It never decreases, because the newer one may have written what only its
    /// direct predecessor can read.
    /// </summary>
    private int _older;
    private bool _isForward;
    private SimulatedHost? _updating;

    public Upgrades(Simulation world, Dice dice, SimulationOptions options)
    {
        _world = world;
        _dice = dice;
        _pause = dice.Pick<long>([50_000, 200_000, 1_000_000]);
        bool hasUpgrades = dice.Below(4) == 0 || options.HasUpgrades;
        Release[] releases =
            !hasUpgrades ? [Release.Present]
            : dice.Below(3) == 0 && !options.HasStore
                ? [Release.Previous, Release.Present, Release.Next, Release.AfterNext]
            : [Release.Present, Release.Next, Release.AfterNext];
        _releases = [.. releases.Select(world.Rules.Built)];
    }

    /// <summary>The release that the operator installs now, also on new hosts.</summary>
    public Release Wanted => _releases[_older + (_isForward ? 1 : 0)];

    public void Begin()
    {
        if (_releases.Length > 1)
        {
            Plan();
        }
    }

    private void Plan() => _world.Events.After(_dice.Around(_pause), () =>
        {
            if (!_world.Nemesis.IsHealed)
            {
                AskForNewChange();
                Step();
                Plan();
            }
        });

    private void Step()
    {
        if (_updating is { IsRetired: false, IsDamaged: false } last && last.Process?.Release != last.Release)
        {
            return;
        }

        var left = _world.Hosts.Where(host => !host.IsRetired && host.Release != Wanted).ToList();
        if (left.Count == 0 && _isForward && _older + 2 < _releases.Length && _dice.Below(8) != 0)
        {
            _older++;
        }
        else if (left.Count == 0 || _dice.Below(16) == 0)
        {
            _isForward = !_isForward;
        }
        else
        {
            Install(_dice.Pick(left));
        }
    }

    private void Install(SimulatedHost host)
    {
        _world.Trace.Note($"{host.Identity.Name} gets {Wanted} in the place of {host.Release}");
        _world.Figures.Upgrades += _isForward ? 1 : 0;
        _world.Figures.Rollbacks += _isForward ? 0 : 1;
        _updating = host;
        host.Release = Wanted;
        host.Process?.Stop();
    }

    /// <summary>Asks an updated member for a change that a leader of an older release cannot know.</summary>
    private void AskForNewChange()
    {
        if (
            _dice.Below(4) == 0
            && Operators.LeaderOf(_world) is { Process.Release.IsFuture: false } leader
            && _dice.Pick(_world.Hosts).Process is { Release.IsFuture: true } asker
            && _dice.Pick(leader.Process.Raft.Membership.Voters) is { IsStore: false } member
        )
        {
            asker.AskForNewChange(member);
        }
    }
}
