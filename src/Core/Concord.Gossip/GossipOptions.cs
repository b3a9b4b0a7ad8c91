namespace Concord.Gossip;

/// <summary>
/// The options of a <see cref="GossipCore"/>. The defaults are for one data centre. They are those of memberlist's LAN
/// profile, unless a comment says otherwise. Times are milliseconds of the host's monotonic clock. Each limit has its
/// reason.
/// </summary>
public sealed record GossipOptions
{
    /// <summary>The name, address and metadata of this member.</summary>
    public required MemberInfo Self { get; init; }

    /// <summary>Source of every random choice. Must differ between members and between starts of one.</summary>
    public required ulong Seed { get; init; }

    /// <summary>One member is probed in each of these intervals (SWIM's protocol period).</summary>
    public int ProbeInterval { get; init; } = 1000;

    /// <summary>How long to wait for the direct answer: the 99th percentile of the round trip, plus a margin.</summary>
    public int ProbeTimeout { get; init; } = 500;

    /// <summary>Helpers of an indirect probe (SWIM's k).</summary>
    public int IndirectProbes { get; init; } = 3;

    /// <summary>
    /// A target that does not answer is also probed by stream, because many networks lose only datagrams.
    /// </summary>
    public bool StreamProbe { get; init; } = true;

    /// <summary>Lifeguard's alpha: the shortest suspicion time is this × log10(n) × probe interval.</summary>
    public int SuspicionMultiplier { get; init; } = 4;

    /// <summary>
    /// Lifeguard's beta: the suspicion time before others confirm, as a multiple of the shortest time. 1 means a fixed
    /// time, as in SWIM.
    /// </summary>
    public int SuspicionMaxMultiplier { get; init; } = 6;

    /// <summary>
    /// Lifeguard's S: probes slow down up to this many times while this member seems unhealthy. 1: never.
    /// </summary>
    public int LocalHealthMax { get; init; } = 8;

    /// <summary>Ask helpers to say when the target does not answer (Lifeguard).</summary>
    public bool Nacks { get; init; } = true;

    /// <summary>A ping tells a suspect about the suspicion (Lifeguard's buddy system).</summary>
    public bool BuddySystem { get; init; } = true;

    /// <summary>
    /// Answer an accusation of an earlier incarnation with the newer one. Neither paper has it. Without it, a member
    /// that missed a refutation would declare a member dead that answers its probes: docs/design/0011-gossip.md.
    /// </summary>
    public bool Corrections { get; init; } = true;

    /// <summary>A member sends each rumour this × ⌈log10(n + 1)⌉ times (SWIM's lambda).</summary>
    public int RetransmitMultiplier { get; init; } = 4;

    /// <summary>The interval between packets of rumours, while there are rumours to send.</summary>
    public int GossipInterval { get; init; } = 200;

    /// <summary>Members that get rumours per interval.</summary>
    public int GossipTargets { get; init; } = 3;

    /// <summary>
    /// How long a dead member still gets rumours. A member that only seemed dead then learns of it and can refute it.
    /// </summary>
    public int GossipToTheDead { get; init; } = 30_000;

    /// <summary>
    /// The time between full exchanges of state with one random member. It grows with the number of members.
    /// </summary>
    public int PushPullInterval { get; init; } = 30_000;

    /// <summary>
    /// The interval between attempts to reach a dead member again by a full exchange. Two halves of a network that was
    /// cut for longer than <see cref="GossipToTheDead"/> find each other by it.
    /// </summary>
    public int ReconnectInterval { get; init; } = 30_000;

    /// <summary>How long a dead member is remembered. 24 hours are longer than a repair.</summary>
    public int ForgetDead { get; init; } = 24 * 3600 * 1000;

    /// <summary>
    /// After this time, another address may take the name of a dead member, such as a container that restarts
    /// elsewhere. The time must be longer than a refutation takes. Otherwise a wrong suspicion could cost a living
    /// member its name.
    /// </summary>
    public int ReclaimDead { get; init; } = 30_000;

    /// <summary>
    /// Whether the second record is a later run of the member in the first, known record. If so, it takes over the name
    /// at once, even at another address, and is not declared dead first. Only the host can read that from the metadata.
    /// It must never be true in both directions.
    /// </summary>
    public Func<MemberInfo, MemberInfo, bool> IsLaterRun { get; init; } = static (_, _) => false;

    /// <summary>
    /// How long after its start this member accepts deaths of members that it has never known. Most members need not
    /// know who died before they came, but a member that reacts to deaths does. 0: it never accepts them.
    /// </summary>
    public int LearnDeaths { get; init; }

    /// <summary>How long a stream may take to answer.</summary>
    public int StreamTimeout { get; init; } = 10_000;

    /// <summary>How long a graceful leave may take.</summary>
    public int LeaveTimeout { get; init; } = 5_000;

    /// <summary>
    /// The size of one datagram. It is below the usual 1,500 bytes of an Ethernet frame, with room for headers and
    /// tunnels. A fragmented datagram is lost if any fragment is lost. Subtract <see cref="PacketKeyring.Overhead"/>
    /// when packets are encrypted.
    /// </summary>
    public int PacketBytes { get; init; } = 1400;

    /// <summary>
    /// The most members in the table, including dead ones. This limits the memory that forged names can use.
    /// </summary>
    public int MembersMax { get; init; } = 65_536;

    /// <summary>
    /// The number of waiting rumours. Beyond it, those that were sent most often are dropped first. A full exchange of
    /// state repairs what a member has missed.
    /// </summary>
    public int BroadcastsMax { get; init; } = 16_384;

    /// <summary>
    /// The number of waiting user events. Beyond it, those that were sent most often are dropped first.
    /// </summary>
    public int UserBroadcastsMax { get; init; } = 512;

    /// <summary>
    /// The most probes in flight on behalf of other members. Far above the few that a healthy cluster asks for.
    /// </summary>
    public int RelaysMax { get; init; } = 256;

    /// <summary>Lists everything that is wrong, each with its field and the remedy. Empty if all is well.</summary>
    public IReadOnlyList<string> Validate()
    {
        List<string> errors = [];
        AtLeast(errors, nameof(ProbeTimeout), ProbeTimeout, 1);
        Require(
            errors,
            ProbeInterval > ProbeTimeout,
            $"{nameof(ProbeInterval)} ({ProbeInterval}) must be greater than {nameof(ProbeTimeout)} ({ProbeTimeout}): "
                + $"indirect probes need the rest of the interval."
        );
        AtLeast(errors, nameof(IndirectProbes), IndirectProbes, 0);
        Require(
            errors,
            IndirectProbes <= 16,
            $"{nameof(IndirectProbes)} ({IndirectProbes}) must be at most 16: each costs four packets."
        );
        AtLeast(errors, nameof(SuspicionMultiplier), SuspicionMultiplier, 1);
        AtLeast(errors, nameof(SuspicionMaxMultiplier), SuspicionMaxMultiplier, 1);
        AtLeast(errors, nameof(LocalHealthMax), LocalHealthMax, 1);
        AtLeast(errors, nameof(RetransmitMultiplier), RetransmitMultiplier, 1);
        AtLeast(errors, nameof(GossipInterval), GossipInterval, 1);
        AtLeast(errors, nameof(GossipTargets), GossipTargets, 1);
        Require(errors, GossipTargets <= 16, $"{nameof(GossipTargets)} ({GossipTargets}) must be at most 16.");
        AtLeast(errors, nameof(GossipToTheDead), GossipToTheDead, 0);
        AtLeast(errors, nameof(PushPullInterval), PushPullInterval, 1);
        AtLeast(errors, nameof(ReconnectInterval), ReconnectInterval, 1);
        Require(
            errors,
            ForgetDead >= GossipToTheDead,
            $"{nameof(ForgetDead)} ({ForgetDead}) must be at least {nameof(GossipToTheDead)} ({GossipToTheDead})."
        );
        AtLeast(errors, nameof(ReclaimDead), ReclaimDead, 0);
        AtLeast(errors, nameof(LearnDeaths), LearnDeaths, 0);
        AtLeast(errors, nameof(StreamTimeout), StreamTimeout, 1);
        AtLeast(errors, nameof(LeaveTimeout), LeaveTimeout, 1);
        Require(
            errors,
            PacketBytes is >= PacketCodec.PacketBytesMin and <= PacketCodec.DatagramBytesMax,
            $"{nameof(PacketBytes)} ({PacketBytes}) must be between {PacketCodec.PacketBytesMin}, "
                + $"where the largest rumour fits, and {PacketCodec.DatagramBytesMax}."
        );
        Require(
            errors,
            MembersMax is >= 1 and <= PacketCodec.MembersMax,
            $"{nameof(MembersMax)} ({MembersMax}) must be between 1 and {PacketCodec.MembersMax}: "
                + $"a full exchange cannot carry more."
        );
        AtLeast(errors, nameof(BroadcastsMax), BroadcastsMax, 1);
        AtLeast(errors, nameof(UserBroadcastsMax), UserBroadcastsMax, 1);
        AtLeast(errors, nameof(RelaysMax), RelaysMax, 1);
        return errors;
    }

    private static void AtLeast(List<string> errors, string field, int value, int min) =>
        Require(errors, value >= min, $"{field} ({value}) must be at least {min}.");

    private static void Require(List<string> errors, bool condition, string error)
    {
        if (!condition)
        {
            errors.Add(error);
        }
    }
}
