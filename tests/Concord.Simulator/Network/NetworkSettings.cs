namespace Concord.Simulator.Network;

/// <summary>The quality of the network while a run has faults.</summary>
internal sealed record NetworkSettings
{
    /// <summary>The mean delay in one direction, in microseconds.</summary>
    public long DelayMean { get; init; } = 300;

    public int LossPerMille { get; init; }

    public int DuplicatePerMille { get; init; }

    /// <summary>The share of messages that may overtake others on their link.</summary>
    public int ReorderPerMille { get; init; }

    /// <summary>One of this many frames between members arrives with a flipped bit. 0 if none does.</summary>
    public int DamagesOneIn { get; init; }
}
