using Concord.Protocol.Etcd;
using Concord.WebConsole.Hosting;
using Google.Protobuf;

namespace Concord.WebConsole.Pages.Keys;

/// <summary>A key, or all keys with the same prefix.</summary>
/// <param name="Name">The part after the prefix of the level.</param>
/// <param name="Key">The whole key, or the prefix.</param>
/// <param name="Count">How many keys have the prefix; 0 for a key.</param>
public sealed record KeyEntry(string Name, string Key, long Count);

/// <summary>
/// The slashes in keys form a tree, and this is one level of it. The store has no levels. So this asks for the first
/// key, and then for the first key after everything with the same prefix. A level costs two calls for each entry,
/// however many keys are below.
/// </summary>
/// <param name="Next">Where the next page begins; empty if this is the last one.</param>
public sealed record KeyLevel(IReadOnlyList<KeyEntry> Entries, string Next)
{
    /// <summary>Nobody looks through more entries, and the page stays quick.</summary>
    private const int Most = 200;

    /// <summary>A key is in memory as its name, as a whole and as a link. Escapes make each longer.</summary>
    private const int CopiesOfKey = 12;

    private static readonly ByteString First = ByteString.CopyFrom(0);

    public static async Task<KeyLevel> ReadAsync(Visit visit, ByteString prefix, ByteString from)
    {
        var (keys, cancellation) = (new KV.KVClient(visit.Api), visit.Aborted);
        var (entries, end, revision) = (new List<KeyEntry>(), After(prefix), 0L);

        // Somebody who edits the prefix in the address may leave a start that comes before it.
        var start = from.Span.SequenceCompareTo(prefix.Span) > 0 ? from : prefix;
        var at = start.IsEmpty ? First : start;
        while (true)
        {
            // The whole level is read at one revision.
            var next = await keys.RangeAsync(
                new()
                {
                    Key = at,
                    RangeEnd = end,
                    Limit = 1,
                    KeysOnly = true,
                    Revision = revision,
                    Serializable = revision > 0 || visit.IsBehind,
                },
                cancellationToken: cancellation
            );
            revision = revision > 0 ? revision : next.Header.Revision;
            if (next.Kvs.Count == 0)
            {
                return new(entries, "");
            }

            var key = next.Kvs[0].Key;
            if (entries.Count == Most)
            {
                return new(entries, KeyText.Of(key));
            }

            visit.CountWhileRendering((long)CopiesOfKey * key.Length);
            var slash = key.Span[prefix.Length..].IndexOf((byte)'/');
            if (slash < 0)
            {
                entries.Add(new(KeyText.Of(ByteString.CopyFrom(key.Span[prefix.Length..])), KeyText.Of(key), 0));
                at = ByteString.CopyFrom([.. key.Span, 0]);
                continue;
            }

            var group = ByteString.CopyFrom(key.Span[..(prefix.Length + slash + 1)]);
            at = After(group);
            var below = await keys.RangeAsync(
                new()
                {
                    Key = group,
                    RangeEnd = at,
                    CountOnly = true,
                    Revision = revision,
                    Serializable = true,
                },
                cancellationToken: cancellation
            );
            entries.Add(
                new(KeyText.Of(ByteString.CopyFrom(group.Span[prefix.Length..])), KeyText.Of(group), below.Count)
            );
        }
    }

    /// <summary>
    /// The end of the range of all keys with a prefix. A single zero byte means that the range has no end.
    /// </summary>
    internal static ByteString After(ByteString prefix)
    {
        var bytes = prefix.ToByteArray();
        for (var last = bytes.Length - 1; last >= 0; last--)
        {
            if (bytes[last] < 0xff)
            {
                bytes[last]++;
                return ByteString.CopyFrom(bytes, 0, last + 1);
            }
        }

        return First;
    }
}
