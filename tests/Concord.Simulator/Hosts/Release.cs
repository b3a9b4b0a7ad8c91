using Concord.Mvcc;
using Concord.Node;
using Concord.Raft;
using Concord.Replica.Peers;

namespace Concord.Simulator.Hosts;

/// <summary>
/// A release of the server. All of them run the present code. They differ in the versions that they speak, and the
/// future ones have three new things: a put with an empty value deletes the key, which is a new version of the command;
/// a refused call has a new outcome; and operators can ask for a new kind of membership change.
/// </summary>
/// <param name="Peers">The versions of the peer protocol.</param>
/// <param name="Writes">The version of the commands that it writes.</param>
/// <param name="IsFuture">It knows the new things.</param>
internal sealed record Release(string Name, PeerVersions Peers, byte Writes, bool IsFuture)
{
    /// <summary>The version of commands in which a put with an empty value deletes the key.</summary>
    public const byte NewVersion = CommandCodec.NewestVersion + 1;

    public const MemberChangeKind NewChange = (MemberChangeKind)200;

    private const RequestOutcome NewOutcome = (RequestOutcome)200;

    public static Release Previous { get; } = new("the previous release", new(1, 9), 1, IsFuture: false);

    public static Release Present { get; } =
        new("this release", PeerVersions.Spoken, CommandCodec.WrittenVersion, IsFuture: false);

    /// <summary>It reads the new version of commands and still writes the old one (docs/design/0025).</summary>
    public static Release Next { get; } =
        new("the next release", Present.Peers with { Newest = Present.Peers.Newest + 1 }, Present.Writes, true);

    /// <summary>It writes the new version, and so it can no longer talk to this release.</summary>
    public static Release AfterNext { get; } =
        new("the release after the next", new(Next.Peers.Newest, Next.Peers.Newest + 1), NewVersion, true);

    /// <summary>The first version of commands that a future release applies with the new meaning.</summary>
    public byte DeletesSince { get; init; } = NewVersion;

    /// <summary>Decodes a command of any release and keeps its version. Both versions have one encoding.</summary>
    public static Command Parse(ReadOnlyMemory<byte> data)
    {
        if (data.Span[0] != NewVersion)
        {
            return CommandCodec.Decode(data);
        }

        byte[] old = data.ToArray();
        old[0] = CommandCodec.NewestVersion;
        return CommandCodec.Decode(old) with { Version = NewVersion };
    }

    /// <summary>
    /// Returns the command with which the present <see cref="KeySpace.Apply"/> has the effect of this release's.
    /// </summary>
    public Command Decode(ReadOnlyMemory<byte> data)
    {
        if (!IsFuture)
        {
            return CommandCodec.Decode(data);
        }

        var command = Parse(data);
        return
            command is WriteCommand { Operation: PutOperation { Value.IsEmpty: true } put } write
            && write.Version >= DeletesSince
            ? write with
            {
                Operation = new DeleteOperation(KeyRange.Single(put.Key)),
            }
            : command;
    }

    /// <summary>A future release says "not the leader" with a new outcome.</summary>
    public PeerMessage Sending(PeerMessage message) => Translate(message, RequestOutcome.NotLeader, NewOutcome);

    public PeerMessage Receiving(PeerMessage message) => Translate(message, NewOutcome, RequestOutcome.NotLeader);

    public override string ToString() => Name;

    private PeerMessage Translate(PeerMessage message, RequestOutcome from, RequestOutcome to) =>
        message switch
        {
            PeerMessage.Proposed reply when IsFuture && reply.Outcome == from => reply with { Outcome = to },
            PeerMessage.LeaseReply reply when IsFuture && reply.Outcome == from => reply with { Outcome = to },
            _ => message,
        };
}
