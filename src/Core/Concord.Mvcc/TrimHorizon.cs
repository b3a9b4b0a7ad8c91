namespace Concord.Mvcc;

/// <summary>
/// The compaction up to which the key space has begun to drop versions. The key space shares it with all its views. It
/// is written before the first version is dropped.
/// <para>
/// It is the reason why readers without a lock never get a wrong answer. A trim for a compaction at revision C cuts
/// links to old versions. A read at a revision ≥ C does not need them: it stops at the newest version ≤ C or later. The
/// only cut version where it could have stopped is a tombstone below C, and a tombstone means the same as a missing
/// link: the key does not exist. So only reads below C can be wrong, and they are detected. The writer first sets the
/// horizon to C and then cuts links, both with volatile writes, which keep this order. A reader follows links with
/// volatile reads and checks the horizon last. If it has seen a cut link, it also sees a horizon above its revision and
/// answers "compacted". A read at the revision of its own view always succeeds, because it follows no links and the
/// view's tree is immutable. A spilled version that was freed is treated like a cut link.
/// </para>
/// </summary>
internal sealed class TrimHorizon
{
    // This is an object, because C# has no volatile 64-bit numbers.
    private volatile Mark _mark = new(0);

    public long Revision => _mark.Revision;

    public void Advance(long revision) => _mark = new(revision);

    private sealed record Mark(long Revision);
}
