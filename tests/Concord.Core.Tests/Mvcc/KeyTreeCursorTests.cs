using Concord.Mvcc;
using Concord.Mvcc.Tree;

namespace Concord.Tests.Mvcc;

/// <summary>The work for the existing keys of a range must not grow with its deleted keys.</summary>
public sealed class KeyTreeCursorTests
{
    private const int Keys = 300_000;

    [Theory]
    [InlineData(Keys)]
    [InlineData(Keys, 0)]
    [InlineData(Keys, 5, 70, 4_100, 150_000, 150_001, Keys - 1)]
    [InlineData(150_001, 5, 150_000, 150_001)]
    [InlineData(100_000, 5, 150_000)]
    public void A_search_for_existing_keys_visits_no_node_with_only_deleted_ones(int end, params int[] existing)
    {
        var tree = new KeyTreeEditor();
        for (var number = 0; number < Keys; number++)
        {
            var key = KeyOf(number);
            tree.Seek(key);
            tree.Put(new(key, key.Length, 1, 1, 0, existing.Contains(number) ? 1 : 0, LeaseId.None, null));
        }

        var cursor = new KeyTreeCursor(tree.Current, new(KeyOf(0), KeyOf(end)));
        BreakDeleted(tree.Current.Root);

        List<byte[]> found = [];
        while (cursor.NextLive() is { } version)
        {
            found.Add(version.KeySpan.ToArray());
        }

        Assert.Equal(existing.Where(number => number < end).Select(KeyOf), found);
        Assert.Null(cursor.NextLive());
    }

    /// <summary>Makes a visit of each node without existing keys fail.</summary>
    private static void BreakDeleted(Concord.Mvcc.Tree.Node node)
    {
        for (var i = 0; node is InnerNode inner && i < inner.ChildCount; i++)
        {
            BreakDeleted(inner[i]);
            inner[i] = inner.LiveAt(i) == 0 ? null! : inner[i];
        }
    }

    private static byte[] KeyOf(int number) => [(byte)(number >> 16), (byte)(number >> 8), (byte)number];
}
