using System.Runtime.CompilerServices;
using Concord.Mvcc.Tree;

namespace Concord.Mvcc;

/// <summary>Visits all keys for a reader of their whole history.</summary>
/// <remarks>
/// The versions of a key lie far apart in memory, and each tells where the next one is. A reader of one key would wait
/// for the memory at each version. So the versions of several keys are loaded in turns first, and these waits overlap.
/// </remarks>
internal static class HistoryWalk
{
    /// <summary>A processor can load about 16 places of the memory at the same time.</summary>
    private const int KeysAtOnce = 16;

    /// <summary>More versions would push the first ones out of the cache before they are read.</summary>
    private const int DepthMax = 32;

    private const int CacheLineBytes = 64;

    /// <summary>The processor loads the rest of a longer value by itself while it is copied.</summary>
    private const int LoadedBytesMax = 512;

    /// <summary>The newest version of each key, in key order.</summary>
    public static IEnumerable<KeyVersion> NewestVersions(KeyTree tree)
    {
        var cursor = new KeyTreeCursor(tree, KeyRange.All);
        var (keys, walks) = (new KeyVersion[KeysAtOnce], new KeyVersion[KeysAtOnce]);
        int count;
        do
        {
            for (count = 0; count < KeysAtOnce && cursor.Next() is { } newest; count++)
            {
                keys[count] = walks[count] = newest;
            }

            _ = Load(walks.AsSpan(0, count));
            for (var i = 0; i < count; i++)
            {
                yield return keys[i];
            }
        } while (count == KeysAtOnce);
    }

    /// <returns>A number without meaning. The compiler would drop reads whose result is not used.</returns>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int Load(Span<KeyVersion> walks)
    {
        var sum = 0;
        for (var depth = 0; depth < DepthMax && !walks.IsEmpty; depth++)
        {
            var left = 0;
            foreach (var version in walks)
            {
                var data = version.Stored.Data;
                for (var at = 0; at < Math.Min(data.Length, LoadedBytesMax); at += CacheLineBytes)
                {
                    sum += data[at];
                }

                if (version.Previous is { } previous)
                {
                    walks[left++] = previous;
                }
            }

            walks = walks[..left];
        }

        return sum;
    }
}
