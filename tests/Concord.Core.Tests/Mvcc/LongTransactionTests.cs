using System.Buffers;
using System.Collections.Immutable;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Tests.Mvcc.Access;
using CsCheck;

namespace Concord.Tests.Mvcc;

/// <summary>The work for a transaction must not grow with the square of its length.</summary>
public sealed class LongTransactionTests
{
    private const int Operations = 4096;

    /// <summary>If each key were compared with each, it would be read thousands of times.</summary>
    private const long ReadsMax = 400L * Operations;

    [Theory]
    [InlineData(0)]
    [InlineData(40)]
    public void Puts_are_not_compared_with_each_delete(int depth)
    {
        using var keys = new CountedKeys();
        var deletes = Nested(i => new DeleteOperation(KeyRange.Single(keys[2 * i])));
        var puts = Nested(i => new PutOperation(keys[(2 * i) + 1], default));
        var transaction = new TransactionOperation([], [deletes, puts], []);
        for (var level = 0; level < depth; level++)
        {
            transaction = new([], [transaction], []);
        }

        Assert.Equal(OperationError.None, DuplicateKeys.Check(transaction));
        Assert.InRange(keys.Reads, 1, 2 * ReadsMax);
    }

    [Fact]
    public void Puts_that_keep_their_lease_are_not_compared_with_each_other()
    {
        using var keys = new CountedKeys();
        var space = new KeySpace();
        Assert.True(space.Apply(new WriteCommand(Nested(i => new PutOperation(keys[i], default)))).IsOk);
        var again = Nested(i => new PutOperation(keys[i], default) { IgnoreLease = true });
        keys.Reads = 0;

        Assert.True(space.Apply(new WriteCommand(again)).IsOk);
        Assert.InRange(keys.Reads, 1, ReadsMax);
    }

    [Fact]
    public void The_keys_of_a_lease_are_checked_once()
    {
        var store = AuthStore.Enabled(AuthStore.Full("a", "c"));
        var lookups = 0;
        var counting = EqualityComparer<LeaseId>.Create(
            static (one, other) => one == other,
            id =>
            {
                lookups++;
                return id.GetHashCode();
            }
        );
        var leases = new Dictionary<LeaseId, Lease>(counting)
        {
            [new(7)] = new(10, KeysOf("a", "b")),
            [new(8)] = new(10, KeysOf("a", "z")),
        };
        StoreError Check(Operation operation) =>
            AccessCheck.Check(store.Auth, leases, store.By("alice", new WriteCommand(operation)), isProposal: true);
        lookups = 0;

        Assert.Equal(StoreError.None, Check(Nested(static i => AuthStore.Put($"a{i}", 7))));
        Assert.Equal(1, lookups);
        Assert.Equal(StoreError.PermissionDenied, Check(Nested(static i => AuthStore.Put($"a{i}", i < 99 ? 7 : 8))));
    }

    [Fact]
    public void Ranges_do_not_each_pass_the_permissions_of_all_roles()
    {
        const int Roles = 500;
        using var keys = new CountedKeys();
        var allowed = RangeSet.Union(Enumerable.Range(0, Roles).Select(i => RangeSet.Of([new(keys[i], keys[i + 1])])));
        keys.Reads = 0;

        for (var i = 0; i < Operations; i++)
        {
            Assert.Equal(i % 2 == 0, allowed.Covers(new(keys[0], keys[Roles + (i % 2)])));
        }

        Assert.InRange(keys.Reads, 1, ReadsMax);
    }

    [Fact]
    public void Joined_ranges_have_the_keys_of_their_parts() =>
        Gen.Select(KeySpaceGen.Few.Range.Array[0, 6], KeySpaceGen.Few.Key)
            .Sample(
                static (ranges, key) =>
                {
                    var joined = new DisjointRanges();
                    Array.ForEach(ranges, joined.Add);
                    return joined.Contains(key) == ranges.Any(range => range.Contains(key));
                },
                iter: 10_000
            );

    [Fact]
    public void Duplicates_are_those_that_a_comparison_of_all_keys_finds() =>
        KeySpaceGen
            .Few.Write.Array[0, 3]
            .Sample(
                static branch =>
                    (DuplicateKeys.Check(new([], branch, [])) == OperationError.None) == IsValid(branch, [], []),
                iter: 10_000
            );

    /// <summary>The rules of etcd in their simplest form. It adds the puts and deletes of the branch.</summary>
    private static bool IsValid(IReadOnlyList<Operation> branch, List<KeyRange> puts, List<KeyRange> deletes)
    {
        bool IsTaken(KeyRange put) => puts.Concat(deletes).Any(range => range.Contains(put.Start.Span));
        deletes.AddRange(branch.OfType<DeleteOperation>().Select(static delete => delete.Range));
        foreach (var nested in branch.OfType<TransactionOperation>())
        {
            List<KeyRange> putsA = [],
                putsB = [],
                deletesA = [],
                deletesB = [];
            if (
                !IsValid(nested.Success, putsA, deletesA)
                || !IsValid(nested.Failure, putsB, deletesB)
                || putsA.Concat(putsB).Any(IsTaken)
            )
            {
                return false;
            }

            puts.AddRange([.. putsA, .. putsB]);
            deletes.AddRange([.. deletesA, .. deletesB]);
        }

        foreach (var put in branch.OfType<PutOperation>().Select(static put => KeyRange.Single(put.Key)))
        {
            if (IsTaken(put))
            {
                return false;
            }

            puts.Add(put);
        }

        return true;
    }

    private static ImmutableSortedSet<byte[]> KeysOf(params string[] keys) =>
        Lease.NoKeys.Union(keys.Select(Text.Bytes));

    private static TransactionOperation Nested(Func<int, Operation> make) =>
        new(
            [],
            [
                .. Enumerable
                    .Range(0, Operations)
                    .Select(make)
                    .Chunk(64)
                    .Select(static part => new TransactionOperation([], part, [])),
            ],
            []
        );

    /// <summary>Different keys that count how often they are read.</summary>
    private sealed class CountedKeys : MemoryManager<byte>
    {
        private const int KeyBytes = 4;

        private readonly byte[] _bytes = Text.Bytes(
            string.Concat(Enumerable.Range(0, 2 * Operations).Select(static i => $"{i:x4}"))
        );

        public long Reads { get; set; }

        public ReadOnlyMemory<byte> this[int index] => CreateMemory(KeyBytes * index, KeyBytes);

        public override Span<byte> GetSpan()
        {
            Reads++;
            return _bytes;
        }

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin() => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            // The array needs no disposal.
        }
    }
}
