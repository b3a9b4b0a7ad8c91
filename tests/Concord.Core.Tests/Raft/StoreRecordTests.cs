using Concord.Raft;
using Concord.Raft.Stores;

namespace Concord.Tests.Raft;

/// <summary>Compares the description of a log in a store with the log itself, for random histories.</summary>
public sealed class StoreRecordTests
{
    private static readonly MemberId Store = new(MemberId.FirstStore);

    [Fact]
    public void The_record_says_of_each_entry_what_the_log_has()
    {
        for (var seed = 1; seed <= 300; seed++)
        {
            Run(new Random(seed));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(40)]
    public void Damaged_bytes_are_no_record(int cut)
    {
        var bytes = StoreRecord.New(7, Store).Encode();
        Assert.NotNull(StoreRecord.Decode(bytes));
        Assert.Null(StoreRecord.Decode(bytes.AsMemory(0, Math.Min(cut, bytes.Length - 1))));
        Assert.Null(StoreRecord.Decode((byte[])[.. bytes, 0]));
    }

    [Fact]
    public void Committed_configurations_replace_those_before_them()
    {
        var record = StoreRecord.New(7, Store);
        for (var index = 1; index <= 100; index++)
        {
            var members = Membership.Of(Store) with { Learners = [new((ulong)index)] };
            record = record.With([new(new(index), new(1), EntryKind.Membership, MembershipCodec.Encode(members))]) with
            {
                Commit = new(index),
            };
            Assert.Equal([new MemberId((ulong)index)], record.Membership.Learners);
            Assert.True(record.Memberships.Count <= 2);
        }
    }

    /// <summary>With a large state, snapshots are rare and the log is long. Each write has the whole record.</summary>
    [Fact]
    public void The_record_stays_small_however_long_the_log_is()
    {
        const int Blocks = 60_000;
        var record = StoreRecord.New(7, Store);
        for (var index = 1; index <= Blocks; index++)
        {
            record = record.With([new(new(index), new(1), EntryKind.Command, default)]);
        }

        Assert.InRange(record.Encode().Length, 1, 4096);
        for (var index = 1; index <= Blocks; index += 777)
        {
            // Each block has one entry, and the first one has number 0.
            Assert.InRange(record.BlockOf(new(index)), Math.Max(0, index - 1 - Blocks / 50), index - 1);
        }

        record = record.With(new(new(Blocks - 10), new(1), Membership.Of(Store)), "s");
        Assert.InRange(record.FirstBlock, Blocks - Blocks / 50, Blocks - 10);
    }

    private static void Run(Random random)
    {
        var record = StoreRecord.New(7, Store);
        List<Term> log = [];
        var snapshot = 0;
        var term = 1;
        for (var step = 0; step < 40; step++)
        {
            if (random.Next(5) == 0 && log.Count > snapshot)
            {
                var index = random.Next(snapshot + 1, log.Count + 1);
                record = record.With(new(new(index), log[index - 1], Membership.Of(Store)), $"s{step}");
                snapshot = index;
            }
            else
            {
                term += random.Next(3) == 0 ? 1 : 0;

                // A new leader may replace what is not committed.
                var first =
                    random.Next(4) == 0 ? random.Next((int)record.Commit.Value + 1, log.Count + 2) : log.Count + 1;
                first = first <= log.Count && log[first - 1].Value == term ? log.Count + 1 : first;
                term += first <= log.Count ? 1 : 0;
                log.RemoveRange(first - 1, log.Count - first + 1);
                LogEntry[] entries =
                [
                    .. Enumerable
                        .Range(first, random.Next(1, 6))
                        .Select(i => new LogEntry(new(i), new(term), EntryKind.Command, default)),
                ];
                log.AddRange(entries.Select(static entry => entry.Term));
                record = record.With(entries) with
                {
                    Commit = new(random.Next((int)record.Commit.Value, log.Count + 1)),
                };
            }

            record = StoreRecord.Decode(record.Encode())!;
            Check(record, log, snapshot);
        }
    }

    private static void Check(StoreRecord record, List<Term> log, int snapshot)
    {
        Assert.Equal(log.Count, record.Last.Value);
        for (var index = 1; index <= log.Count + 1; index++)
        {
            Term? expected = index < snapshot || index > log.Count ? null : log[index - 1];
            Assert.Equal(expected, record.TermAt(new(index)));
        }

        for (var term = 1; term <= record.LastTerm.Value + 1; term++)
        {
            var (index, found) = record.LastNotAbove(record.Last, new(term));
            var last = log.FindLastIndex(one => one.Value <= term) + 1;
            if (last > snapshot)
            {
                Assert.Equal((last, log[last - 1]), ((int)index.Value, found));
            }
        }

        Assert.True(record.BlockOf(record.Last) < record.NextBlock || record.Last.Value <= snapshot);
    }
}
