namespace Concord.Paxos;

/// <summary>The number of acceptors that must answer in each phase.</summary>
/// <remarks>
/// Each quorum of phase 2 must share an acceptor with each quorum of phase 1. The two numbers differ only while
/// acceptors are added or removed.
/// </remarks>
public readonly record struct Quorums(int Prepare, int Accept)
{
    public static Quorums Of(int acceptors) => new((acceptors / 2) + 1, (acceptors / 2) + 1);
}
