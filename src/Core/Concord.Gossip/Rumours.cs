namespace Concord.Gossip;

/// <summary>
/// Rumours that cannot be attached to a probe get packets of their own, as in memberlist. SWIM only attaches them to
/// probes. The first packet is sent at once, and the next ones after an interval each.
/// </summary>
internal sealed class Rumours(CoreState state)
{
    private readonly List<int> _targets = [];
    private long _next = state.Now;

    public long NextDue => state.Rumours.Count + state.UserRumours.Count == 0 ? long.MaxValue : _next;

    public void Advance()
    {
        if (state.Now < NextDue)
        {
            return;
        }

        _next = state.Now + state.Options.GossipInterval;
        state.Pick(state.Options.GossipTargets, Hears, _targets);
        foreach (int target in _targets)
        {
            // The queues become empty when the last rumour was sent often enough.
            if (state.Rumours.Count + state.UserRumours.Count > 0)
            {
                state.Send(state.Members.Info(target).Address);
            }
        }
    }

    private bool Hears(int slot) =>
        state.Members.IsLiving(slot)
        || (
            state.Members.Status(slot) == MemberStatus.Dead
            && state.Now - state.Members.Changed(slot) < state.Options.GossipToTheDead
        );
}
