using System.Runtime.CompilerServices;
using Concord.EtcdBackend;
using Concord.Mvcc;
using Concord.Mvcc.Spilling;
using CsCheck;

namespace Concord.Tests.Mvcc;

/// <summary>Tests the costs of spilled history. <see cref="KeySpaceOracleTests"/> checks its content.</summary>
public sealed class SpillTests
{
    private const int Keys = 3000;

    private readonly KeySpace _space = new();

    [ResourceTest]
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(Keys)]
    public void Replaced_versions_and_deleted_values_leave_the_memory(int putsPerRevision)
    {
        PutAll(putsPerRevision);
        var stored = StoredArrays();
        PutAll(putsPerRevision);
        stored.AddRange(StoredArrays());
        _space.Apply(new WriteCommand(new DeleteOperation(KeyRange.All)));
        var (size, replaced, snapshot) = (_space.SizeBytes, _space.ReplacedBytes, Snapshot());

        SpilledBytes.SpillAll(_space, 100_000);
        GC.Collect();

        Assert.DoesNotContain(stored, static array => array.IsAlive);
        Assert.Equal((size, 0, replaced), (_space.SizeBytes, _space.ReplacedBytes, _space.SpilledBytes));
        Assert.Equal(snapshot, Snapshot());
    }

    [Fact]
    public void Counts_and_compactions_read_nothing()
    {
        var runs = SpillRounds(3);

        _space.View.Range(new(KeyRange.All) { Revision = 101, CountOnly = true }, out var counted);
        Compact(2 * Keys + 2);

        Assert.Equal(100, counted!.Count);
        Assert.Equal([(0, true), (0, false), (0, false)], runs.Select(static run => (run.Reads, run.IsFreed)));
    }

    [Fact]
    public void A_snapshot_reads_many_versions_at_once()
    {
        var runs = SpillRounds(3);

        Snapshot();

        Assert.All(runs, static run => Assert.InRange(run.Reads, 1, Keys / 100));
    }

    [Fact]
    public void The_hash_for_etcd_reads_many_versions_at_once()
    {
        var runs = SpillRounds(3);

        Assert.Equal(StoreError.None, RevisionHash.Of(_space.View, _space.Revision, out _));

        Assert.All(runs, static run => Assert.InRange(run.Reads, 1, Keys / 100));
    }

    [ResourceTest]
    [Fact]
    public void A_backup_does_not_keep_spilled_versions_from_before_the_compaction()
    {
        PutAll(10);
        Compact(_space.Revision);
        var expected = new RevisionOrder(_space.Publish()).Versions().Select(VersionHash.Of).ToList();
        SpillRounds(1);
        var order = new RevisionOrder(_space.View);

        var oldest = Weak(() => order.Versions().First());
        GC.Collect();

        Assert.False(oldest.IsAlive);
        Assert.Equal(expected, order.Versions().Take(Keys).Select(VersionHash.Of));
    }

    /// <summary>Ten keys share each mod revision, so their order must come from the keys.</summary>
    [Theory]
    [InlineData(SortTarget.Key, SortOrder.Ascend, 0)]
    [InlineData(SortTarget.Key, SortOrder.Descend, 0)]
    [InlineData(SortTarget.Key, SortOrder.None, 100)]
    [InlineData(SortTarget.ModRevision, SortOrder.Ascend, 100)]
    [InlineData(SortTarget.ModRevision, SortOrder.Descend, 0)]
    [InlineData(SortTarget.ModRevision, SortOrder.None, 100)]
    public void A_sorted_or_filtered_page_reads_only_its_versions(SortTarget target, SortOrder order, long minRevision)
    {
        PutAll(10);
        var page = new RangeOperation(KeyRange.All)
        {
            Revision = _space.Revision,
            Limit = 15,
            SortTarget = target,
            SortOrder = order,
            MinModRevision = minRevision,
        };
        _space.View.Range(page, out var expected);
        var runs = SpillRounds(1);

        _space.View.Range(page, out var found);

        Assert.Equal(expected!.Items.Select(VersionHash.Of), found!.Items.Select(VersionHash.Of));
        Assert.Equal((Keys, true), (found.Count, found.More));
        Assert.Equal(page.Limit + 1, runs.Sum(static run => run.Reads));
    }

    [Fact]
    public void A_version_that_a_reader_keeps_does_not_return_to_the_memory_as_a_copy()
    {
        SpillRounds(1);
        var kept = ReadOld(70);

        _space.Spilled.Keep();

        Assert.Same(kept, ReadOld(70));
    }

    [Theory]
    [InlineData(10, 100_000, true)]
    [InlineData(Keys, 100_000, false)]
    [InlineData(2 * Keys, int.MaxValue, false)]
    public void A_spill_is_short_if_it_has_few_bytes_and_few_versions(int versions, int runBytes, bool isShort)
    {
        PutAll();
        var revision = _space.Revision + versions;
        PutAll();
        PutAll();
        var spill = _space.BeginSpill(revision, runBytes)!;

        spill.Write(new SpilledBytes());

        Assert.Equal(isShort, spill.IsShort);
    }

    [Fact]
    public void A_hash_makes_no_objects_of_spilled_versions()
    {
        const int Rounds = 5,
            SmallestObjectBytes = 24;
        SpillRounds(Rounds);
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Equal(StoreError.None, _space.View.Hash(0, out _));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, Rounds * Keys * SmallestObjectBytes);
    }

    [Fact]
    public void All_readers_notice_a_change_of_any_byte_of_a_record()
    {
        var bytes = Assert.Single(SpillRounds(1)).Bytes;
        for (var at = 0; at < bytes.Count / Keys; at++)
        {
            bytes[at] ^= 1;
            Assert.Throws<InvalidDataException>(Snapshot);
            Assert.Throws<InvalidDataException>(() => _space.View.Hash(0, out _));
            Assert.Throws<InvalidDataException>(() => ReadOld(0));
            bytes[at] ^= 1;
        }

        Assert.Equal(1, ReadOld(0).Version);
    }

    [Fact]
    public void A_watch_of_one_key_reads_few_versions_of_other_keys()
    {
        var runs = SpillRounds(3);
        var changes = new List<KeyVersion>();

        _space.View.ReadChanges(KeyRange.Single(Key(1234)), 1, 100, changes);

        Assert.Equal([1, 2, 3, 4], changes.Select(static change => change.Version));
        Assert.All(runs, static run => Assert.InRange(run.Reads, 1, 64));
    }

    [ResourceTest]
    [Fact]
    public void Readers_share_a_version_while_one_of_them_keeps_it()
    {
        SpillRounds(1);
        var (kept, dropped) = (ReadOld(0), Weak(() => ReadOld(Keys - 1)));

        GC.Collect();

        Assert.Same(kept, ReadOld(0));
        Assert.False(dropped.IsAlive);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Readers_that_wait_for_the_same_version_share_it(bool returnsToMemory)
    {
        var run = SpillRounds(1)[0];
        KeyVersion? other = null;
        run.Reading = () =>
        {
            run.Reading = null;
            if (returnsToMemory)
            {
                _space.Spilled.Keep();
            }

            other = ReadOld(0);
        };

        var version = ReadOld(0);

        Assert.Same(other, version);
        Assert.Equal(returnsToMemory, run.IsFreed);
    }

    [Fact]
    public void A_watch_finds_keys_that_differ_only_after_many_bytes()
    {
        byte[][] keys = [.. Enumerable.Range(0, 200).Select(static i => (byte[])[.. new byte[300], (byte)i])];
        Array.ForEach([.. keys, .. keys], key => _space.Apply(new WriteCommand(new PutOperation(key, key))));
        SpilledBytes.SpillAll(_space, int.MaxValue);
        var changes = new List<KeyVersion>();

        Array.ForEach(keys, key => _space.Publish().ReadChanges(KeyRange.Single(key), 1, 10, changes));

        Assert.Equal(400, changes.Count);
    }

    [ResourceTest]
    [Fact]
    public void After_a_compaction_a_reader_keeps_only_its_own_version()
    {
        SpillRounds(2);
        var (kept, neighbour) = (ReadOld(0), Weak(() => ReadOld(1)));

        Compact(_space.Revision);
        GC.Collect();

        Assert.False(neighbour.IsAlive);
        Assert.Equal(Key(0), kept.Key.ToArray());
    }

    [Fact]
    public void An_old_view_reports_freed_changes_instead_of_skipping_them()
    {
        SpillRounds(2);
        var (old, changes) = (_space.View, new List<KeyVersion>());

        Compact(_space.Revision);

        Assert.Equal(0, old.ReadChanges(KeyRange.All, 2, 10, changes));
        Assert.Empty(changes);
    }

    [Fact]
    public void Long_spilled_values_count_as_work_only_if_they_are_listed()
    {
        _space.Apply(new WriteCommand(new PutOperation(Key(0), new byte[1 << 20])));
        _space.Apply(new WriteCommand(Put(0)));
        var (view, read) = (_space.Publish(), new RangeOperation(KeyRange.All) { Revision = 2 });
        Assert.Equal(2, view.CountHistory(read, 1000));

        SpilledBytes.SpillAll(_space, 1);

        Assert.Equal(258, view.CountHistory(read, 1000));
        Assert.Equal(2, view.CountHistory(read with { CountOnly = true }, 1000));
    }

    [Fact]
    public void Each_flipped_bit_is_noticed()
    {
        _space.Apply(new WriteCommand(Put(0)));
        _space.Apply(new WriteCommand(Put(0)));
        var bytes = Assert.Single(SpilledBytes.SpillAll(_space, 1)).Bytes;
        var view = _space.Publish();

        for (var bit = 0; bit < 8 * bytes.Count; bit++)
        {
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Throws<InvalidDataException>(() => view.Range(new(KeyRange.All) { Revision = 2 }, out _));
            Assert.Throws<InvalidDataException>(Snapshot);
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
        }
    }

    [SystemTest]
    [Fact]
    public void An_old_link_does_not_lead_into_a_later_run_with_the_same_number()
    {
        KeyVersion? kept = null;
        _space.Apply(new WriteCommand(Put(0)));
        for (var run = 0; run <= SpilledHistory.RunsMax; run++)
        {
            Compact(_space.Revision);
            _space.Apply(new WriteCommand(Put(0)));
            kept ??= _space.Publish().Get(Key(0));
            if (run == 0)
            {
                // The kept version is spilled too, so no compaction cuts its link.
                _space.Apply(new WriteCommand(Put(0)));
            }

            SpilledBytes.SpillAll(_space, 1000);
        }

        var newest = _space.Publish().Get(Key(0))!;
        Assert.Equal(kept!.PreviousAddress, newest.PreviousAddress);
        Assert.Null(kept.Previous);
        Assert.Equal(newest.Version - 1, newest.Previous!.Version);
    }

    [Fact]
    public void Keys_are_sorted_like_their_bytes() =>
        Gen.Int[0, 6]
            .Select(static n => (byte)(n < 2 ? 1 + (254 * n) : 0))
            .Array[0, 20]
            .Array[1, 300]
            .Sample(static keys =>
            {
                var versions = Array.ConvertAll(keys, static key => new KeyVersion(
                    key,
                    key.Length,
                    1,
                    1,
                    0,
                    1,
                    default,
                    null
                ));

                Assert.Equal(
                    Enumerable.Range(0, keys.Length).OrderBy(i => Convert.ToHexString(keys[i]), StringComparer.Ordinal),
                    KeyOrder.Of(versions).Select(static i => (int)i)
                );
            });

    private static byte[] Key(int number) => [1, (byte)(number >> 8), (byte)number];

    private static PutOperation Put(int key) => new(Key(key), Enumerable.Repeat((byte)key, 100).ToArray());

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Weak(Func<object> make) => new(make());

    /// <summary>The order of the puts is not that of the keys.</summary>
    private void PutAll(int putsPerRevision = 1)
    {
        foreach (var puts in Enumerable.Range(0, Keys).Select(static i => Put(i * 1031 % Keys)).Chunk(putsPerRevision))
        {
            _space.Apply(new WriteCommand(new TransactionOperation([], puts, [])));
        }

        _space.Publish();
    }

    /// <summary>Each run has one version of each key.</summary>
    private List<SpilledBytes> SpillRounds(int count)
    {
        List<SpilledBytes> runs = [];
        PutAll();
        while (runs.Count < count)
        {
            PutAll();
            runs.AddRange(SpilledBytes.SpillAll(_space, int.MaxValue));
        }

        return runs;
    }

    private void Compact(long revision)
    {
        _space.Apply(new CompactCommand(revision));
        _space.Trim(int.MaxValue);
    }

    private KeyVersion ReadOld(int key)
    {
        _space.View.Range(new(KeyRange.Single(Key(key))) { Revision = Keys + 1 }, out var found);
        return Assert.Single(found!.Items);
    }

    private byte[] Snapshot() => Snapshots.Write(_space.Publish(), 1 << 16);

    private List<WeakReference> StoredArrays() =>
        [.. Enumerable.Range(0, Keys).Select(key => Weak(() => _space.View.Get(Key(key))!.Stored.Data))];
}
