using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Tree;
using TreeNode = Concord.Mvcc.Tree.Node;

namespace Concord.Tests.Mvcc;

/// <summary><see cref="KeySpaceOracleTests"/> checks searches too, but its trees are small.</summary>
public sealed class ChangeSearchTests
{
    private const int Keys = 20_000;

    private KeySpace _space = new();

    [SystemTest]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_search_finds_the_changes_of_the_log_while_nodes_split_and_merge(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < 300; round++)
        {
            var first = random.Next(Keys);
            switch (random.Next(20))
            {
                case < 2:
                    Write(new DeleteOperation(new(Key(first), Key(first + random.Next(Keys / 3)))));
                    Put(first, 1);
                    break;
                case 2:
                    _space.Apply(new CompactCommand(random.NextInt64(_space.CompactedRevision, _space.Revision) + 1));
                    while (_space.HasTrimming)
                    {
                        _space.Trim(1_000);
                    }

                    break;
                case 3:
                    _space = Snapshots.Restore(Snapshots.Write(_space.Publish(), 1 << 16), 1 << 16);
                    break;
                default:
                    Put(first, random.Next(2) == 0 ? 1 : random.Next(1, 1_500));
                    break;
            }

            var view = _space.Publish();
            NewestBelow(view.State.Tree.Root);
            var range = new KeyRange(Key(random.Next(Keys / 2)), Key(random.Next(Keys * 3 / 2)));
            var from = random.NextInt64(Math.Max(view.CompactedRevision, view.Revision - 30), view.Revision + 1);
            var (expected, found, steps) = (new List<KeyVersion>(), new List<KeyVersion>(), long.MaxValue);
            view.ReadChanges(range, from, int.MaxValue, expected);

            Assert.Equal(
                view.Revision + 1,
                view.SearchChanges(range, from, int.MaxValue, found, long.MaxValue, ref steps)
            );
            Assert.True(expected.SequenceEqual(found), $"The changes differ in round {round}.");
        }
    }

    [Fact]
    public void A_search_skips_the_unchanged_keys_of_a_large_range()
    {
        Put(0, Keys);
        Put(Keys / 2, 1);
        var (changes, steps) = (new List<KeyVersion>(), 300L);

        var next = _space.Publish().SearchChanges(KeyRange.All, 3, 10, changes, long.MaxValue, ref steps);

        Assert.Equal(4, next);
        Assert.Equal(Key(Keys / 2), Assert.Single(changes).Key.ToArray());
    }

    [Fact]
    public void A_search_gives_up_without_a_result_when_its_steps_are_used_up()
    {
        Put(0, Keys);
        var (changes, steps) = (new List<KeyVersion>(), 300L);

        var next = _space.Publish().SearchChanges(KeyRange.All, 2, 10, changes, long.MaxValue, ref steps);

        Assert.Equal((0, 0), (next, changes.Count));
        Assert.InRange(steps, -100, -1);
    }

    private static byte[] Key(int number) => Encoding.UTF8.GetBytes($"k{number:d6}");

    private static long NewestBelow(TreeNode node)
    {
        var revisions = node is InnerNode inner
            ? Enumerable.Range(0, inner.ChildCount).Select(child => NewestBelow(inner[child]))
            : Enumerable.Range(0, node.KeyCount).Select(index => ((LeafNode)node)[index].ModRevision);
        var newest = revisions.DefaultIfEmpty().Max();
        Assert.InRange(newest, 0, node.ChangedAt);
        return newest;
    }

    private void Put(int first, int count) =>
        Write(
            new TransactionOperation(
                [],
                [.. Enumerable.Range(first, count).Select(static i => new PutOperation(Key(i), default))],
                []
            )
        );

    private void Write(Operation operation) => Assert.True(_space.Apply(new WriteCommand(operation)).IsOk);
}
