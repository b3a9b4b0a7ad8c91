using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Regions;

/// <summary>A region's note of the version of a shared release that it has published.</summary>
/// <param name="NotedAt">The revision of the note, or 0 if there is none.</param>
/// <param name="ReplacedAt">The last revision at which a shared release may have replaced the documents here.</param>
internal readonly record struct ReleaseNote(string Target, long NotedAt, long ReplacedAt)
{
    public static ReleaseNote Read(KeySpaceView view, string target)
    {
        var noted = view.Get(KnownValues.Bytes(RegionKeys.Followed + target))?.ModRevision ?? 0;
        var isOwn = view.Get(KnownValues.Bytes(OwnKey(target)))?.ModRevision == noted;
        return new(target, noted, isOwn ? KnownValues.Number(view, OwnKey(target)) : noted);
    }

    /// <summary>Notes a version, unless another one was noted since this note was read.</summary>
    public TransactionOperation Adopted(long version) => Write(version);

    /// <summary>Notes a version whose documents come from here. It has replaced nothing.</summary>
    public TransactionOperation Own(long version) =>
        Write(version, new PutOperation(KnownValues.Bytes(OwnKey(Target)), KnownValues.Text(ReplacedAt)));

    /// <summary>This key counts only if it was written with the note, because a note may be written alone.</summary>
    private static string OwnKey(string target) => $"{RegionKeys.Followed}{target}/own";

    private TransactionOperation Write(long version, params Operation[] more)
    {
        var key = KnownValues.Bytes(RegionKeys.Followed + Target);
        return new(
            [KnownValues.Unchanged(key, NotedAt)],
            [new PutOperation(key, KnownValues.Text(version)), .. more],
            []
        );
    }
}
