namespace Concord.Gossip;

public enum MemberStatus : byte
{
    Alive = 0,

    /// <summary>A probe has failed. If the member does not refute in time, it is declared dead.</summary>
    Suspect = 1,

    Dead = 2,

    /// <summary>The member has announced that it leaves.</summary>
    Left = 3,
}

/// <summary>A member as another one sees it.</summary>
/// <param name="Incarnation">Grows when the member tells something new about itself. Only the member itself increases
/// it (SWIM section 4.2).</param>
public readonly record struct MemberState(MemberInfo Info, uint Incarnation, MemberStatus Status);
