using System.Buffers.Binary;
using System.Text;
using Concord.Raft;

namespace Concord.Node;

/// <summary>
/// What operators and clients need to know of a member. The group agrees on it, but Raft does not use it.
/// </summary>
/// <param name="Name">The name for operators. Empty until the member has started for the first time.</param>
/// <param name="PeerUrls">The URLs for the other members.</param>
/// <param name="ClientUrls">The URLs for clients. Empty until the member has started for the first time.</param>
/// <param name="BecomesVoter">The member is a learner that the leader promotes as soon as it has caught up. A new
/// voter that is added in this way does not count before it is able to vote, so a group of one does not wait for a
/// member that is not started yet.</param>
/// <param name="Replaces">The voter that is removed in the same step in which this member becomes a voter, if
/// any.</param>
public sealed record MemberInfo(
    string Name,
    IReadOnlyList<string> PeerUrls,
    IReadOnlyList<string> ClientUrls,
    bool BecomesVoter = false,
    MemberId Replaces = default
)
{
    /// <summary>The value for a member of which nothing is known.</summary>
    public static MemberInfo Unknown { get; } = new("", [], []);

    /// <summary>
    /// The member has run and announced its addresses. So it may have voted and acknowledged entries, which only its
    /// own data directory remembers.
    /// </summary>
    public bool HasStarted => ClientUrls.Count > 0;

    /// <summary>
    /// Returns the values that differ from <paramref name="before"/>. An unchanged name or list of URLs is left empty,
    /// so that the result does not undo what others change at the same time.
    /// </summary>
    public MemberInfo ChangesSince(MemberInfo before)
    {
        ArgumentNullException.ThrowIfNull(before);
        return this with
        {
            Name = Name == before.Name ? "" : Name,
            PeerUrls = PeerUrls.SequenceEqual(before.PeerUrls) ? [] : PeerUrls,
            ClientUrls = ClientUrls.SequenceEqual(before.ClientUrls) ? [] : ClientUrls,
        };
    }

    /// <summary>
    /// Returns a copy in which an empty name or list of URLs is filled in from <paramref name="known"/>.
    /// </summary>
    public MemberInfo CompletedBy(MemberInfo known)
    {
        ArgumentNullException.ThrowIfNull(known);
        return this with
        {
            Name = Name.Length > 0 ? Name : known.Name,
            PeerUrls = PeerUrls.Count > 0 ? PeerUrls : known.PeerUrls,
            ClientUrls = ClientUrls.Count > 0 ? ClientUrls : known.ClientUrls,
        };
    }

    public bool Equals(MemberInfo? other) =>
        other is not null
        && Name == other.Name
        && BecomesVoter == other.BecomesVoter
        && Replaces == other.Replaces
        && PeerUrls.SequenceEqual(other.PeerUrls)
        && ClientUrls.SequenceEqual(other.ClientUrls);

    public override int GetHashCode() => PeerUrls.Count + ClientUrls.Count;
}

/// <summary>
/// The names and addresses of the members, by id. They are the context of the configuration
/// (<see cref="Membership.Context"/>). So log and snapshots store them together with the list of voters, and there is
/// no second source of truth. Immutable.
/// </summary>
/// <remarks>
/// Bytes, little-endian: u8 version, u16 count, then for each member in rising order u64 id, name, u8 count and peer
/// URLs, u8 count and client URLs, u8 1 if it becomes a voter, u64 id of the one that it replaces; a text is u16 length
/// and UTF-8. In version 3, u16 count and the u64 ids of the removed members follow, the one removed longest ago first.
/// The oldest version that can hold the content is written, so that members of an older release can read it for as long
/// as possible.
/// </remarks>
public sealed class MemberDirectory
{
    /// <summary>The most URLs of one kind that a member may have. One per network is usual.</summary>
    public const int UrlsMax = 16;

    /// <summary>
    /// The longest name or URL, in bytes. With <see cref="UrlsMax"/>, a few members always fit into a context.
    /// </summary>
    public const int TextBytesMax = 256;

    /// <summary>
    /// How many removed members are remembered. Every entry that changes a member carries this list, which takes at
    /// most 2 KiB. A process that was removed longer ago and still runs gets no notice of it, but it does not count as
    /// a member either.
    /// </summary>
    public const int RemovedMax = 256;

    private const byte VersionWithoutRemoved = 2;
    private const byte VersionWithRemoved = 3;

    private readonly SortedDictionary<MemberId, MemberInfo> _members;

    private MemberDirectory(SortedDictionary<MemberId, MemberInfo> members, IReadOnlyList<MemberId> removed)
    {
        _members = members;
        Removed = removed;
    }

    public static MemberDirectory Empty { get; } = new([], []);

    /// <summary>
    /// The members that were removed, the newest last. A restarted member still knows them, refuses their connections
    /// and tells them why. Their ids are not reused.
    /// </summary>
    public IReadOnlyList<MemberId> Removed { get; }

    public IEnumerable<KeyValuePair<MemberId, MemberInfo>> Members => _members;

    public MemberInfo this[MemberId member] => _members.GetValueOrDefault(member) ?? MemberInfo.Unknown;

    /// <exception cref="UnknownEntryException">The bytes are not a directory that this program can read.</exception>
    public static MemberDirectory Of(Membership membership)
    {
        ArgumentNullException.ThrowIfNull(membership);
        if (membership.Context.IsEmpty)
        {
            return Empty;
        }

        var rest = membership.Context.Span;
        try
        {
            return Read(ref rest) is { } directory && rest.IsEmpty ? directory : throw Unreadable(null);
        }
        catch (ArgumentException error)
        {
            throw Unreadable(error);
        }
    }

    public MemberDirectory With(MemberId member, MemberInfo info) => new(new(_members) { [member] = info }, Removed);

    /// <summary>
    /// Adds removed members. Beyond <see cref="RemovedMax"/>, those that were removed longest ago are forgotten.
    /// </summary>
    public MemberDirectory WithRemoved(IEnumerable<MemberId> members) =>
        new(_members, [.. Removed.Union(members).TakeLast(RemovedMax)]);

    /// <summary>The same directory without some members. They do not count as removed.</summary>
    public MemberDirectory Without(IReadOnlyCollection<MemberId> members) =>
        new(new(_members.Where(pair => !members.Contains(pair.Key)).ToDictionary()), Removed);

    /// <summary>The same directory with only the members of a configuration.</summary>
    public MemberDirectory Within(Membership membership)
    {
        ArgumentNullException.ThrowIfNull(membership);
        var kept = new SortedDictionary<MemberId, MemberInfo>();
        foreach (var (member, info) in _members)
        {
            if (
                membership.Voters.Contains(member)
                || membership.OutgoingVoters.Contains(member)
                || membership.Learners.Contains(member)
            )
            {
                kept.Add(member, info);
            }
        }

        return new(kept, Removed);
    }

    /// <summary>Says what is wrong with the data of a member; null if it is valid.</summary>
    public static string? Fault(MemberInfo info)
    {
        ArgumentNullException.ThrowIfNull(info);
        if (info.PeerUrls.Count > UrlsMax || info.ClientUrls.Count > UrlsMax)
        {
            return $"a member may have at most {UrlsMax} URLs of a kind";
        }

        return
            info
                .PeerUrls.Concat(info.ClientUrls)
                .Append(info.Name)
                .FirstOrDefault(text => Encoding.UTF8.GetByteCount(text) > TextBytesMax)
                is { } text
            ? $"'{text}' is longer than {TextBytesMax} bytes"
            : null;
    }

    /// <exception cref="ArgumentException">A text is too long; see <see cref="Fault"/>.</exception>
    public byte[] Encode()
    {
        var bytes = new List<byte> { Removed.Count == 0 ? VersionWithoutRemoved : VersionWithRemoved };
        WriteNumber(bytes, (ushort)_members.Count);
        Span<byte> id = stackalloc byte[sizeof(ulong)];
        foreach (var (member, info) in _members)
        {
            if (Fault(info) is { } fault)
            {
                throw new ArgumentException(fault);
            }

            BinaryPrimitives.WriteUInt64LittleEndian(id, member.Value);
            bytes.AddRange(id);
            WriteText(bytes, info.Name);
            WriteTexts(bytes, info.PeerUrls);
            WriteTexts(bytes, info.ClientUrls);
            bytes.Add(info.BecomesVoter ? (byte)1 : (byte)0);
            BinaryPrimitives.WriteUInt64LittleEndian(id, info.Replaces.Value);
            bytes.AddRange(id);
        }

        if (Removed.Count > 0)
        {
            WriteNumber(bytes, (ushort)Removed.Count);
        }

        foreach (var member in Removed)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(id, member.Value);
            bytes.AddRange(id);
        }

        return [.. bytes];
    }

    private static MemberDirectory? Read(ref ReadOnlySpan<byte> rest)
    {
        var version = Take(ref rest, 1)[0];
        if (version is not (VersionWithoutRemoved or VersionWithRemoved))
        {
            return null;
        }

        var members = new SortedDictionary<MemberId, MemberInfo>();
        for (var left = BinaryPrimitives.ReadUInt16LittleEndian(Take(ref rest, sizeof(ushort))); left > 0; left--)
        {
            var id = ReadId(ref rest);
            members.Add(
                id,
                new(
                    ReadText(ref rest),
                    ReadTexts(ref rest),
                    ReadTexts(ref rest),
                    Take(ref rest, 1)[0] == 1,
                    ReadId(ref rest)
                )
            );
        }

        var removed = new MemberId[
            version == VersionWithoutRemoved
                ? 0
                : BinaryPrimitives.ReadUInt16LittleEndian(Take(ref rest, sizeof(ushort)))
        ];
        for (var i = 0; i < removed.Length; i++)
        {
            removed[i] = ReadId(ref rest);
        }

        return new(members, removed);
    }

    private static MemberId ReadId(ref ReadOnlySpan<byte> rest) =>
        new(BinaryPrimitives.ReadUInt64LittleEndian(Take(ref rest, sizeof(ulong))));

    private static string[] ReadTexts(ref ReadOnlySpan<byte> rest)
    {
        var texts = new string[Take(ref rest, 1)[0]];
        for (var i = 0; i < texts.Length; i++)
        {
            texts[i] = ReadText(ref rest);
        }

        return texts;
    }

    private static string ReadText(ref ReadOnlySpan<byte> rest)
    {
        var length = BinaryPrimitives.ReadUInt16LittleEndian(Take(ref rest, sizeof(ushort)));
        return Encoding.UTF8.GetString(Take(ref rest, length));
    }

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> rest, int count)
    {
        var taken = rest[..count];
        rest = rest[count..];
        return taken;
    }

    private static void WriteNumber(List<byte> bytes, ushort value)
    {
        bytes.Add((byte)value);
        bytes.Add((byte)(value >> 8));
    }

    private static void WriteTexts(List<byte> bytes, IReadOnlyList<string> texts)
    {
        bytes.Add((byte)texts.Count);
        foreach (var text in texts)
        {
            WriteText(bytes, text);
        }
    }

    private static void WriteText(List<byte> bytes, string text)
    {
        var encoded = Encoding.UTF8.GetBytes(text);
        WriteNumber(bytes, (ushort)encoded.Length);
        bytes.AddRange(encoded);
    }

    private static UnknownEntryException Unreadable(Exception? inner) =>
        new(
            "the names and addresses of the members cannot be read; "
                + "a newer version of the program wrote them: run that version or a newer one on this member too",
            inner
        );
}
