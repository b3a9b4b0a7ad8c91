using Concord.Mvcc;
using Concord.Mvcc.Tree;

namespace Concord.Tests.Mvcc;

/// <summary>The quota does not count separators, so they must not keep the bytes of removed keys.</summary>
public sealed class KeyTreeSeparatorTests
{
    private const int Keys = 20_000;

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 100)]
    [InlineData(3, 9000)]
    public void A_separator_is_only_as_long_as_its_present_keys_need(int seed, int runMax)
    {
        var random = new Random(seed);
        var (tree, present) = (new KeyTreeEditor(), new SortedSet<int>());
        Change(0, Keys, removes: false);
        for (var round = 0; round < 6; round++)
        {
            var (old, oldKeys) = (tree.Freeze(), present.ToArray());
            for (var run = 0; run < Keys / runMax; run++)
            {
                Change(random.Next(Keys), 1 + random.Next(runMax), removes: round % 3 < 2);
            }

            Check(tree.Current, [.. present]);
            Check(old, oldKeys);
        }

        Change(0, 2 * Keys, removes: true);
        Assert.Equal(0, Assert.IsType<LeafNode>(tree.Current.Root).KeyCount);

        void Change(int first, int count, bool removes)
        {
            foreach (var number in Enumerable.Range(first, count))
            {
                var key = KeyOf(number);
                Assert.Equal(present.Contains(number), tree.Seek(key) is not null);
                if (removes && present.Remove(number))
                {
                    tree.Remove();
                }
                else if (!removes && present.Add(number))
                {
                    tree.Put(new(key, key.Length, 1, 1, 0, 1, LeaseId.None, null));
                }
            }
        }
    }

    [Fact]
    public void A_built_tree_avoids_long_separators()
    {
        var (builder, numbers) = (new KeyTreeBuilder(), Enumerable.Range(0, 2000).ToArray());
        foreach (var key in numbers.Select(KeyOf))
        {
            builder.Append(new(key, key.Length, 1, 1, 0, 1, LeaseId.None, null));
        }

        var root = Assert.IsType<InnerNode>(builder.Build());

        Check(new(root), numbers);
        Assert.All(Enumerable.Range(0, root.KeyCount), index => Assert.InRange(root.SeparatorAt(index).Length, 1, 2));
    }

    /// <summary>Three adjacent keys differ only in their last byte.</summary>
    private static byte[] KeyOf(int number)
    {
        var key = new byte[200];
        (key[0], key[1], key[^1]) = ((byte)(number / 3 / 256), (byte)(number / 3 % 256), (byte)(number % 3));
        return key;
    }

    private static void Check(KeyTree tree, int[] numbers)
    {
        Assert.Equal(numbers.Length, tree.CountLive(KeyRange.All));
        Assert.All(numbers, number => Assert.NotNull(tree.Find(KeyOf(number))));
        CheckSeparators(tree.Root);
    }

    private static (KeyVersion First, KeyVersion Last) CheckSeparators(Concord.Mvcc.Tree.Node node)
    {
        if (node is LeafNode leaf)
        {
            return (leaf[0], leaf[leaf.KeyCount - 1]);
        }

        var inner = (InnerNode)node;
        var (first, last) = CheckSeparators(inner[0]);
        for (var i = 1; i < inner.ChildCount; i++)
        {
            var next = CheckSeparators(inner[i]);
            Assert.Equal(KeyBytes.Separator(last.KeySpan, next.First.KeySpan).Length, inner.SeparatorAt(i - 1).Length);
            last = next.Last;
        }

        return (first, last);
    }
}
