using Concord.Mvcc;

namespace Concord.Node.State;

/// <summary>What the host has to tell others after commands were applied.</summary>
public class StateEffects
{
    /// <summary>
    /// Views to publish; the last one is the newest. There is more than one only if a compaction lies between them,
    /// because watchers must not lose the changes from before it.
    /// </summary>
    public List<KeySpaceView> Views { get; } = [];

    public List<LeaseAnswer> Leases { get; } = [];
}
