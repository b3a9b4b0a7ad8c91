namespace Concord.Gossip;

/// <summary>
/// A change in this member's view. The events are in the order in which they happened. There are no kinds besides those
/// below.
/// </summary>
public abstract record GossipEvent
{
    private GossipEvent() { }

    /// <summary>A member is new, or it is back after it was dead or had left.</summary>
    public sealed record MemberJoined(MemberInfo Member) : GossipEvent;

    public sealed record MemberUpdated(MemberInfo Member, MemberInfo Before) : GossipEvent;

    public sealed record MemberSuspected(MemberInfo Member, string From) : GossipEvent;

    /// <summary>A member has refuted a suspicion.</summary>
    public sealed record MemberRefuted(MemberInfo Member) : GossipEvent;

    /// <param name="From">The member whose suspicion timed out.</param>
    public sealed record MemberDied(MemberInfo Member, string From) : GossipEvent;

    public sealed record MemberLeft(MemberInfo Member) : GossipEvent;

    /// <summary>A member was dead or had left for so long that its record was dropped.</summary>
    public sealed record MemberForgotten(MemberInfo Member) : GossipEvent;

    /// <summary>
    /// A second process uses the name of a living member. That process is ignored and needs another name.
    /// </summary>
    public sealed record NameConflict(MemberInfo Member, GossipAddress Other) : GossipEvent;

    /// <summary>
    /// Other members considered this one suspect or dead. It has refuted that with a new incarnation.
    /// </summary>
    public sealed record SelfRefuted(uint Incarnation) : GossipEvent;

    /// <summary>A member answers by stream but not by packet: packets between the two are blocked.</summary>
    public sealed record PacketsBlocked(MemberInfo Member) : GossipEvent;

    /// <summary>A user event was received. Each is reported once. This includes the member's own events.</summary>
    public sealed record UserEventReceived(GossipMessage.UserEvent Event) : GossipEvent;

    /// <param name="Contacted">The number of seeds that answered. 0 means that the join failed.</param>
    public sealed record JoinFinished(int Contacted, int Failed) : GossipEvent;

    /// <param name="Told">False: the leave message was not sent often enough in time, so others may declare this member
    /// dead.</param>
    public sealed record LeaveFinished(bool Told) : GossipEvent;
}
