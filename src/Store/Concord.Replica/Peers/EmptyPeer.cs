using System.Diagnostics;
using Concord.Raft;

namespace Concord.Replica.Peers;

/// <summary>Serves the peer port of a server that belongs to no cluster yet. It only tells its id.</summary>
/// <param name="description">Its name and its list of members. A question may say which ones it expects.</param>
internal sealed class EmptyPeer(PeerOptions options, string description) : IPeerHost
{
    /// <exception cref="System.Net.Sockets.SocketException">An address cannot be bound.</exception>
    public IDisposable Listen(PeerLog events)
    {
        var listener = new PeerListener(options, static (_, _) => throw new UnreachableException(), events);
        listener.Start(this);
        return listener;
    }

    public PeerConnectionKind? Greet(PeerHello hello, string address, FrameBuffer answer)
    {
        if (Refusal(hello) is { } reason)
        {
            new PeerWelcome(PeerRefusal.WrongMember, reason).Encode(answer);
            return null;
        }

        var id = new MemberId(options.Identity.MemberId);
        new PeerWelcome(PeerRefusal.None, "", options.Versions.CommonWith(hello.Versions) ?? 0).Encode(answer);
        new ClusterInfo(0, id, MemberId.None, LogIndex.Zero, Membership.Empty).Encode(answer);
        return null;
    }

    public bool Receive(MemberId from, FrameReader reader) => throw new UnreachableException();

    public void Ended(MemberId member, string reason) => throw new UnreachableException();

    private string? Refusal(PeerHello hello) =>
        hello.Lane != PeerConnectionKind.Question || !hello.From.IsNone
            ? $"'{options.Identity.Name}' has an empty data directory and has not joined yet"
        : hello.Question.Length > 0 && hello.Question != description
            ? $"this is {description}; restart the server whose --initial-cluster is out of date"
        : null;
}
