using System.Text;
using Concord.Configuration.Releases.Impacts;
using Concord.Connectors;
using Concord.Mvcc;

namespace Concord.Mirrors;

/// <summary>Reads the mirrors, and the states that the leader has stored for them.</summary>
public static class StoredMirrors
{
    public static IEnumerable<(string Name, MirrorState State)> Failing(KeySpaceView view)
    {
        foreach (var (name, (_, revision)) in Records(view))
        {
            if (StateSince(view, name, revision) is { Error: not null } state)
            {
                yield return (name, state);
            }
        }
    }

    public static IEnumerable<MirroredView> Views(KeySpaceView view) =>
        from one in Records(view)
        select new MirroredView(one.Key, MirrorWriter.KeyOf(one.Value.Record), one.Value.Record.WithSecrets);

    public static Dictionary<string, (MirrorRecord Record, long Revision)> Records(KeySpaceView view)
    {
        var records = new Dictionary<string, (MirrorRecord Record, long Revision)>(StringComparer.Ordinal);
        foreach (var item in Items(view, MirrorRecords.Prefix))
        {
            if (
                MirrorRecords.DecodeRecord(item.ValueSpan) is { } record
                && MirrorStores.Problem(record.Url, record.Key) is null
            )
            {
                records.Add(
                    Encoding.UTF8.GetString(item.KeySpan[MirrorRecords.Prefix.Length..]),
                    (record, item.ModRevision)
                );
            }
        }

        return records;
    }

    /// <summary>The state of a mirror. Null if none was stored since the mirror was added.</summary>
    public static MirrorState? StateSince(KeySpaceView view, string name, long asked) =>
        view.Get(Encoding.UTF8.GetBytes(MirrorRecords.StatePrefix + name)) is { } item && item.ModRevision >= asked
            ? MirrorRecords.DecodeState(item.ValueSpan)
            : null;

    private static IReadOnlyList<KeyVersion> Items(KeySpaceView view, string prefix) =>
        view.Range(new RangeOperation(KeyRange.Prefix(Encoding.UTF8.GetBytes(prefix))), out var result)
        == StoreError.None
            ? result!.Items
            : [];
}
