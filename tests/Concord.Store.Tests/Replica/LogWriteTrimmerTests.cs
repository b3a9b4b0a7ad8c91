using Concord.Raft;
using Concord.Replica;
using Concord.Simulator.Hosts;
using Concord.Storage;

namespace Concord.Tests.Replica;

/// <summary>Compares the shortened writes with a log that gets all writes and then makes the snapshot.</summary>
public sealed class LogWriteTrimmerTests
{
    [Fact]
    public void The_log_is_as_if_all_had_been_written()
    {
        var shortened = 0;
        for (var seed = 0; seed < 3000; seed++)
        {
            var random = new Random(seed);
            var (disk, writes) = (new DurableModel(), new Queue<LogWrite>());
            var (sequence, term, last) = (0ul, 1L, 0L);
            for (var left = random.Next(1, 5); left > 0; left--)
            {
                disk.Apply(Next());
            }

            for (var left = random.Next(1, 8); left > 0; left--)
            {
                writes.Enqueue(Next());
            }

            var whole = disk.Copy();
            writes.ToList().ForEach(whole.Apply);
            var index = new LogIndex(random.Next(1, (int)last + 2));
            var snapshot = new SnapshotMetadata(
                index,
                whole.TermAt(index) ?? new(term),
                Membership.Of(new MemberId(1))
            );
            var promises = writes.SelectMany(static write => write.SendAfter).ToList();
            var firstWaiting = writes
                .Where(static write => !write.Entries.IsEmpty)
                .Select(static write => write.Entries.Span[0].Index)
                .DefaultIfEmpty(new(long.MaxValue))
                .Min();
            LogWriteTrimmer.ContinueFrom(snapshot, writes, disk.HardState);

            // Entries that are already on the disk must not be dropped, because the leader may count them.
            Assert.Equal(index >= firstWaiting && index <= whole.Last, writes.Peek().Snapshot is not null);
            Assert.Equal(
                (sequence, promises.Count),
                (writes.Last().Sequence, writes.Sum(static write => write.SendAfter.Count))
            );
            writes.ToList().ForEach(disk.Apply);
            whole.CompactTo(new LogPosition(snapshot.Index, snapshot.Term));
            disk.CompactTo(new LogPosition(snapshot.Index, snapshot.Term));
            Assert.Equal((whole.Base, whole.Last, whole.HardState), (disk.Base, disk.Last, disk.HardState));
            for (var at = whole.Base.Index.Next; at <= whole.Last; at = at.Next)
            {
                Assert.Equal(whole.EntryAt(at), disk.EntryAt(at));
            }

            shortened += writes.Peek().Snapshot is not null ? 1 : 0;

            LogWrite Next()
            {
                // The entries of a new leader may replace earlier ones.
                term += random.Next(3) == 0 ? 1 : 0;
                var first = last + 1 - (random.Next(3) == 0 ? random.Next((int)Math.Min(last, 4) + 1) : 0);
                var entries = Enumerable
                    .Range(0, random.Next(4))
                    .Select(i => new LogEntry(new(first + i), new(term), EntryKind.Command, new byte[1]))
                    .ToArray();
                last = entries.Length > 0 ? entries[^1].Index.Value : last;
                HardState? state = random.Next(2) == 0 ? new(new(term), new((ulong)random.Next(3)), default) : null;
                return new(
                    ++sequence,
                    null,
                    entries,
                    state,
                    [new RaftMessage.HeartbeatResponse(new(1), new(2), new(term), sequence)]
                );
            }
        }

        Assert.True(shortened > 1000, $"only {shortened} were shortened");
    }
}
