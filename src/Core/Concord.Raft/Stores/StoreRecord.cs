using System.Buffers;

namespace Concord.Raft.Stores;

/// <summary>The first entry of a term in a log.</summary>
public readonly record struct TermStart(LogIndex First, Term Term);

/// <summary>
/// The place of an entry. The log from this entry on can be read without the blocks before <paramref name="Block"/>.
/// </summary>
public readonly record struct BlockMark(long Block, LogIndex First);

/// <summary>
/// What a store remembers as a voter: the persistent state of figure 2 and a description of its log. The entries are in
/// numbered blocks beside it. Each change of the record replaces it as a whole, if no other server has changed it
/// meanwhile. Immutable.
/// </summary>
/// <param name="Id">The store as a member.</param>
/// <param name="Snapshot">The state before the first entry of the log. Index 0: there is none yet.</param>
/// <param name="SnapshotName">The name of the snapshot's data in the store. A saved snapshot never changes.</param>
/// <param name="Terms">The terms of the entries after the snapshot, in their order.</param>
/// <param name="Memberships">The configurations after the snapshot, in their order, from the last committed one
/// on.</param>
/// <param name="FirstBlock">The first block that is still needed.</param>
/// <param name="NextBlock">The number of the next block. Numbers are not used again.</param>
/// <param name="Marks">
/// The places where a read of the log can begin. They are at least <see cref="BlocksPerMark"/> blocks apart.
/// </param>
public sealed record StoreRecord(
    ulong ClusterId,
    MemberId Id,
    Term Term,
    MemberId Vote,
    LogIndex Commit,
    SnapshotMetadata Snapshot,
    string SnapshotName,
    LogIndex Last,
    IReadOnlyList<TermStart> Terms,
    IReadOnlyList<MembershipEntry> Memberships,
    long FirstBlock,
    long NextBlock,
    IReadOnlyList<BlockMark> Marks
)
{
    /// <summary>With more blocks between two marks, the record is smaller, and more old blocks stay after a snapshot.
    /// </summary>
    public const int BlocksPerMark = 64;

    /// <summary>
    /// Each write to the store has all marks, so their number must not grow with the log. This many marks locate an
    /// entry well enough: a server without a log reads one percent too much.
    /// </summary>
    private const int MarksMax = 128;

    private const byte Version = 1;

    /// <summary>
    /// The most elements in a list of the record. More would not fit into one value of some stores. A snapshot shortens
    /// all lists.
    /// </summary>
    private const int ListMax = 100_000;

    private const int NameBytesMax = 100;

    /// <summary>A store that has never voted.</summary>
    public static StoreRecord New(ulong clusterId, MemberId id) =>
        new(
            clusterId,
            id,
            Term.Zero,
            MemberId.None,
            LogIndex.Zero,
            new(LogIndex.Zero, Term.Zero, Membership.Empty),
            "",
            LogIndex.Zero,
            [],
            [],
            0,
            0,
            []
        );

    /// <summary>The newest configuration in the log, committed or not.</summary>
    public Membership Membership => Memberships.Count > 0 ? Memberships[^1].Membership : Snapshot.Membership;

    public Term LastTerm => Terms.Count > 0 ? Terms[^1].Term : Snapshot.Term;

    /// <summary>The store decides alone. Otherwise the cluster is moving to its servers, or has moved.</summary>
    public bool DecidesAlone => Membership is { IsJoint: false, Voters: [var only] } && only == Id;

    /// <summary>The term of an entry, or of the snapshot's last one. Null if the entry is not in the log.</summary>
    public Term? TermAt(LogIndex index)
    {
        if (index < Snapshot.Index || index > Last)
        {
            return null;
        }

        for (var i = Terms.Count - 1; i >= 0; i--)
        {
            if (Terms[i].First <= index)
            {
                return Terms[i].Term;
            }
        }

        return Snapshot.Term;
    }

    /// <summary>The voter's comparison (section 5.4.1).</summary>
    public bool IsUpToDate(LogIndex lastIndex, Term lastTerm) =>
        lastTerm > LastTerm || (lastTerm == LastTerm && lastIndex >= Last);

    /// <summary>
    /// The greatest index not above <paramref name="index"/> whose term is not above <paramref name="term"/>, as in the
    /// log of a server.
    /// </summary>
    public (LogIndex Index, Term Term) LastNotAbove(LogIndex index, Term term)
    {
        index = index < Last ? index : Last;
        for (var i = Terms.Count - 1; i >= 0; i--)
        {
            if (Terms[i].First > index)
            {
                continue;
            }

            if (Terms[i].Term <= term)
            {
                return (index, Terms[i].Term);
            }

            index = Terms[i].First.Previous;
        }

        return index >= Snapshot.Index && Snapshot.Term <= term ? (index, Snapshot.Term) : (Snapshot.Index, Term.Zero);
    }

    /// <summary>
    /// The record after a block with entries was added. The first of them may replace an entry, and then all after it
    /// are dropped too (section 5.3).
    /// </summary>
    public StoreRecord With(ReadOnlySpan<LogEntry> entries)
    {
        var first = entries[0].Index;
        Invariant.Check(first > Commit, $"entry {first} is committed in the store and would be replaced");
        Invariant.Check(first <= Last.Next, $"entry {first} does not follow the store's last one, {Last}");
        List<TermStart> terms = [.. Terms.Where(term => term.First < first)];
        List<MembershipEntry> memberships = [.. Memberships.Where(one => one.Index < first)];
        List<BlockMark> marks = [.. Marks.Where(mark => mark.First < first)];

        // A committed configuration stays, so those before it are not needed. Each has the addresses of all members,
        // and a cluster without writes makes no snapshot that would shorten the list.
        memberships.RemoveRange(0, Math.Max(0, memberships.FindLastIndex(one => one.Index <= Commit)));
        foreach (ref readonly var entry in entries)
        {
            if (entry.Term != (terms.Count > 0 ? terms[^1].Term : Snapshot.Term))
            {
                terms.Add(new(entry.Index, entry.Term));
            }

            if (entry.Kind == EntryKind.Membership)
            {
                memberships.Add(
                    new(
                        entry.Index,
                        MembershipCodec.Decode(entry.Data) ?? throw new UnknownMembershipException(entry.Index)
                    )
                );
            }
        }

        var distance = Math.Max(BlocksPerMark, (NextBlock - FirstBlock) / MarksMax);
        if (marks.Count == 0 || NextBlock - marks[^1].Block >= distance)
        {
            marks.Add(new(NextBlock, first));
        }

        if (marks.Count > 2 * MarksMax)
        {
            // The log has become longer, so the earlier marks are closer together than the new ones.
            marks = marks.Aggregate(new List<BlockMark>(), (kept, mark) =>
            {
                if (kept.Count == 0 || mark.Block - kept[^1].Block >= distance)
                {
                    kept.Add(mark);
                }

                return kept;
            });
        }

        return this with
        {
            Last = entries[^1].Index,
            Terms = terms,
            Memberships = memberships,
            Marks = marks,
            NextBlock = NextBlock + 1,
        };
    }

    /// <summary>
    /// The record with a mark where the log ends now. A snapshot of everything up to there replaces all blocks before
    /// it.
    /// </summary>
    public StoreRecord WithMark() => this with { Marks = [.. Marks, new(NextBlock, Last.Next)] };

    /// <summary>
    /// The record with a newer snapshot. The entries after it stay if they belong to it, and the blocks before it are
    /// not needed any more.
    /// </summary>
    public StoreRecord With(SnapshotMetadata snapshot, string name)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        Invariant.Check(snapshot.Index > Snapshot.Index, "a snapshot would replace a newer one in the store");
        if (TermAt(snapshot.Index) != snapshot.Term)
        {
            Invariant.Check(snapshot.Index > Commit, $"a snapshot at {snapshot.Index} contradicts the store's log");
            return this with
            {
                Commit = snapshot.Index,
                Snapshot = snapshot,
                SnapshotName = name,
                Last = snapshot.Index,
                Terms = [],
                Memberships = [],
                Marks = [],
                FirstBlock = NextBlock,
            };
        }

        var next = snapshot.Index.Next;
        var superseded = Marks.Count(mark => mark.First <= next) - 1;
        List<BlockMark> marks = [.. Marks.Skip(Math.Max(0, superseded))];
        return this with
        {
            Commit = Commit > snapshot.Index ? Commit : snapshot.Index,
            Snapshot = snapshot,
            SnapshotName = name,
            Terms = [.. Terms.Where(term => term.First >= next)],
            Memberships = [.. Memberships.Where(one => one.Index >= next)],
            Marks = marks,
            FirstBlock = marks.Count > 0 ? marks[0].Block : NextBlock,
        };
    }

    /// <summary>The first block that must be read to get an entry.</summary>
    public long BlockOf(LogIndex index)
    {
        var block = FirstBlock;
        foreach (var mark in Marks)
        {
            block = mark.First <= index ? mark.Block : block;
        }

        return block;
    }

    public byte[] Encode()
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new VarintWriter(output);
        writer.Byte(Version);
        writer.Unsigned(ClusterId);
        writer.Member(Id);
        writer.Term(Term);
        writer.Member(Vote);
        writer.Index(Commit);
        writer.Index(Snapshot.Index);
        writer.Term(Snapshot.Term);
        writer.Flag(Snapshot.Membership.Voters.Count > 0);
        if (Snapshot.Membership.Voters.Count > 0)
        {
            MembershipCodec.Write(ref writer, Snapshot.Membership);
        }

        writer.Bytes(System.Text.Encoding.UTF8.GetBytes(SnapshotName));
        writer.Index(Last);
        writer.Unsigned((ulong)Terms.Count);
        foreach (var term in Terms)
        {
            writer.Index(term.First);
            writer.Term(term.Term);
        }

        writer.Unsigned((ulong)Memberships.Count);
        foreach (var one in Memberships)
        {
            writer.Index(one.Index);
            MembershipCodec.Write(ref writer, one.Membership);
        }

        writer.Unsigned((ulong)FirstBlock);
        writer.Unsigned((ulong)NextBlock);
        writer.Unsigned((ulong)Marks.Count);
        foreach (var mark in Marks)
        {
            writer.Unsigned((ulong)mark.Block);
            writer.Index(mark.First);
        }

        return output.WrittenSpan.ToArray();
    }

    /// <summary>Null if the bytes are not exactly one record of this version.</summary>
    public static StoreRecord? Decode(ReadOnlyMemory<byte> data)
    {
        var reader = new VarintReader(data);
        if (reader.Byte() != Version)
        {
            return null;
        }

        var (cluster, id, term, vote, commit) = (
            reader.Unsigned(),
            reader.Member(),
            reader.Term(),
            reader.Member(),
            reader.Index()
        );
        var (index, snapshotTerm) = (reader.Index(), reader.Term());
        var founding = reader.Flag() ? MembershipCodec.Read(ref reader) : Membership.Empty;
        var name = System.Text.Encoding.UTF8.GetString(reader.Bytes(NameBytesMax).Span);
        var last = reader.Index();
        var terms = new TermStart[reader.Count(ListMax, minBytes: 2)];
        for (var i = 0; i < terms.Length; i++)
        {
            terms[i] = new(reader.Index(), reader.Term());
        }

        var memberships = new MembershipEntry[reader.Count(ListMax, minBytes: 2)];
        for (var i = 0; i < memberships.Length; i++)
        {
            var at = reader.Index();
            if (MembershipCodec.Read(ref reader) is not { } membership)
            {
                return null;
            }

            memberships[i] = new(at, membership);
        }

        var (first, next) = ((long)reader.Unsigned(), (long)reader.Unsigned());
        var marks = new BlockMark[reader.Count(ListMax, minBytes: 2)];
        for (var i = 0; i < marks.Length; i++)
        {
            marks[i] = new((long)reader.Unsigned(), reader.Index());
        }

        return reader.AtEnd && founding is not null
            ? new(
                cluster,
                id,
                term,
                vote,
                commit,
                new(index, snapshotTerm, founding),
                name,
                last,
                terms,
                memberships,
                first,
                next,
                marks
            )
            : null;
    }
}
