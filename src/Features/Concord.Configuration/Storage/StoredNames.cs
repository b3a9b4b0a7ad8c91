using System.Text;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>
/// Lists applications and environments in ordinal order, without keeping them. Only the quota limits their number, and
/// a set of their names takes about as much memory as their keys.
/// </summary>
internal static class StoredNames
{
    /// <summary>A name may have one key or very many. So a read takes a few, and then skips the rest.</summary>
    private const int KeysPerRead = 16;

    /// <summary>The names that follow a prefix in keys, up to the next '/'. It skips most keys of a name.</summary>
    /// <param name="all">All keys with the prefix.</param>
    /// <param name="counts">Whether a key is one of Concord's. Root can write others there.</param>
    /// <param name="after">Only later names are listed.</param>
    public static IEnumerable<string> Below(
        ConfigState state,
        KeyRange all,
        Func<KeyVersion, bool> counts,
        string after = ""
    )
    {
        var last = after;
        foreach (var name in InOrderOfKeys(state, new(Key(after), all.End), all.Start.Length, counts))
        {
            // The keys of 'a-b' and 'a.b' come before those of 'a', because a '/' follows the name.
            for (var end = 1; end <= name.Length; end++)
            {
                if (
                    (end == name.Length || name[end] < '/')
                    && name[..end] is var part
                    && string.CompareOrdinal(part, last) > 0
                    && (
                        end == name.Length
                        || InOrderOfKeys(state, KeyRange.Prefix(Key(part + '/')), all.Start.Length, counts).Any()
                    )
                )
                {
                    yield return last = part;
                }
            }
        }

        byte[] Key(string tail) => [.. all.Start.Span, .. Encoding.UTF8.GetBytes(tail)];
    }

    /// <summary>The names of two ordered lists, in order and each once.</summary>
    public static IEnumerable<string> Merge(IEnumerable<string> some, IEnumerable<string> others)
    {
        using var left = some.GetEnumerator();
        using var right = others.GetEnumerator();
        var (hasLeft, hasRight) = (left.MoveNext(), right.MoveNext());
        while (hasLeft || hasRight)
        {
            var order =
                !hasRight ? -1
                : !hasLeft ? 1
                : string.CompareOrdinal(left.Current, right.Current);
            yield return order <= 0 ? left.Current : right.Current;
            hasLeft = order <= 0 ? left.MoveNext() : hasLeft;
            hasRight = order >= 0 ? right.MoveNext() : hasRight;
        }
    }

    /// <param name="start">Where the name begins in a key.</param>
    private static IEnumerable<string> InOrderOfKeys(
        ConfigState state,
        KeyRange rest,
        int start,
        Func<KeyVersion, bool> counts
    )
    {
        // The last name that was listed, with its prefix and its '/'.
        var listed = ReadOnlyMemory<byte>.Empty;
        while (true)
        {
            state.Checkpoint();
            var part = ConfigState.Read(state.Store, new(rest) { Limit = KeysPerRead });
            foreach (var item in part.Items)
            {
                if (
                    !IsListed(item)
                    && item.KeySpan[start..].IndexOf((byte)'/') is > 0 and var length
                    && Encoding.UTF8.GetString(item.KeySpan.Slice(start, length)) is var name
                    && ConfigNames.IsName(name)
                    && counts(item)
                )
                {
                    listed = item.Key[..(start + length + 1)];
                    yield return name;
                }
            }

            if (!part.More)
            {
                yield break;
            }

            var last = part.Items[^1];
            rest = new(IsListed(last) ? KeyRange.Prefix(listed).End : (byte[])[.. last.KeySpan, 0], rest.End);
        }

        bool IsListed(KeyVersion item) => !listed.IsEmpty && item.KeySpan.StartsWith(listed.Span);
    }
}
