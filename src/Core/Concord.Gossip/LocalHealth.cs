namespace Concord.Gossip;

/// <summary>
/// Lifeguard's local health multiplier: how much this member doubts its own health. It has reason to doubt if its
/// probes fail, if it does not hear helpers that are alive, or if others suspect it. Then it probes more slowly, and so
/// accuses fewer members.
/// </summary>
/// <param name="max">S: the score is in [0, S).</param>
internal sealed class LocalHealth(int max)
{
    public int Score { get; private set; }

    public void Add(int delta) => Score = Math.Clamp(Score + delta, 0, max - 1);

    public int Scale(int milliseconds) => milliseconds * (Score + 1);
}
