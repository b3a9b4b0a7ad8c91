using Concord.Client;
using Concord.Client.Kv;
using Concord.Tests.Cli;
using Grpc.Core;
using KeyRange = Concord.Client.Kv.KeyRange;

namespace Concord.Tests.Client.Kv;

/// <summary>A watch reports every change once and in order, whatever happens to its streams.</summary>
public sealed class KvWatchTests : KvFixture
{
    [Fact]
    public async Task A_broken_watch_goes_on_behind_the_last_revision_it_reported()
    {
        Server.Watch.Script(FakeWatch.Open(5), FakeWatch.Put(6, "a", "1"), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(9), FakeWatch.Put(8, "a", "2"), FakeWatch.Delete(9, "a"));

        var events = await WatchAsync(count: 4);

        Assert.Equal(["6: a=1", "interrupted", "8: a=2", "9: -a"], events);
        Assert.Equal([0, 7], Server.Watch.Created.Select(create => create.StartRevision));
    }

    /// <summary>
    /// "Created" has the current revision. It must not be taken for progress when history is still to come.
    /// </summary>
    [Fact]
    public async Task A_watch_from_now_learns_its_revision_and_one_from_history_keeps_its_own()
    {
        Server.Watch.Script(FakeWatch.Open(50), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(60), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(70), FakeWatch.Put(52, "a", "1"));

        await WatchAsync(count: 3);
        Assert.Equal([0, 51, 51], Server.Watch.Created.Select(create => create.StartRevision));
    }

    [Fact]
    public async Task Progress_moves_the_point_to_go_on_from()
    {
        Server.Watch.Script(FakeWatch.Open(5), FakeWatch.Progress(30), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(40), FakeWatch.Put(31, "a", "1"));

        await WatchAsync(count: 2, startRevision: 3);

        Assert.Equal([3, 31], Server.Watch.Created.Select(create => create.StartRevision));
    }

    [Fact]
    public async Task One_revision_in_several_answers_is_reported_once_and_whole()
    {
        Server.Watch.Script(
            FakeWatch.Open(5),
            FakeWatch.Put(6, "a", "1", fragment: true),
            FakeWatch.Put(6, "b", "2", fragment: true),
            FakeWatch.Put(6, "c", "3")
        );

        Assert.Equal(["6: a=1 b=2 c=3"], await WatchAsync(count: 1));
    }

    /// <summary>
    /// An incomplete revision does not count: the stream breaks between the parts, so it is asked for again.
    /// </summary>
    [Fact]
    public async Task A_revision_that_came_in_part_is_asked_for_again()
    {
        Server.Watch.Script(FakeWatch.Open(5), FakeWatch.Put(6, "a", "1", fragment: true), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(6), FakeWatch.Put(6, "a", "1", fragment: true), FakeWatch.Put(6, "b", "2"));

        Assert.Equal(["interrupted", "6: a=1 b=2"], await WatchAsync(count: 2));
        Assert.Equal([0, 6], Server.Watch.Created.Select(create => create.StartRevision));
    }

    /// <summary>
    /// The buffer is full after a part of a revision has arrived. The revision is requested again, so this part must
    /// not count.
    /// </summary>
    [Fact]
    public async Task A_revision_that_came_in_part_before_the_buffer_was_full_is_reported_once()
    {
        var part = FakeWatch.Put(6, "large", new string('x', 5 << 20), fragment: true);
        part.Events.Add(FakeWatch.Put(7, "a", "1").Events);
        Server.Watch.Script(FakeWatch.Open(5), part);
        Server.Watch.Script(FakeWatch.Open(7), FakeWatch.Put(7, "a", "1", fragment: true), FakeWatch.Put(7, "b", "2"));

        var events = await WatchAsync(count: 2);

        Assert.Equal("7: a=1 b=2", events[1]);
        Assert.Equal([0, 7], Server.Watch.Created.Select(create => create.StartRevision));
    }

    [Fact]
    public async Task A_list_that_the_next_compaction_overtakes_is_made_again()
    {
        for (var i = 0; i < 40; i++)
        {
            Server.Kv.Set($"k{i:00}", "1");
        }

        Server.Kv.Refuse = request =>
            request is Concord.Protocol.Etcd.RangeRequest { Revision: > 0 }
                ? new RpcException(
                    new Status(StatusCode.OutOfRange, "etcdserver: mvcc: required revision has been compacted")
                )
                : null;
        Server.Watch.Script(FakeWatch.Open(50), FakeWatch.Compacted(15));

        var relisted = Assert.Single(await WatchAsync(count: 1, startRevision: 2));

        Assert.StartsWith("relisted at 41", relisted, StringComparison.Ordinal);
        Assert.Equal(40, relisted.Split('=').Length - 1);
    }

    [Fact]
    public async Task After_compaction_the_range_is_listed_and_the_watch_goes_on_behind_the_list()
    {
        Server.Kv.Revision = 19;
        Server.Kv.Set("a", "9");
        Server.Watch.Script(FakeWatch.Open(20), FakeWatch.Compacted(15));
        Server.Watch.Script(FakeWatch.Open(20), FakeWatch.Put(21, "a", "10"));

        var events = await WatchAsync(count: 2, startRevision: 2);

        Assert.Equal(["relisted at 20 because of 15: a=9", "21: a=10"], events);
        Assert.Equal([2, 21], Server.Watch.Created.Select(create => create.StartRevision));
    }

    /// <summary>
    /// The data directory was emptied, or another cluster has the address. The watch would wait for a revision that is
    /// far in the future.
    /// </summary>
    [Theory]
    [InlineData(3L, 0UL)]
    [InlineData(90L, 7UL)]
    public async Task When_another_store_has_taken_the_place_of_the_first_the_range_is_listed(
        long revision,
        ulong cluster
    )
    {
        Server.Kv.Revision = revision - 1;
        Server.Kv.Set("new", "1");
        Server.Watch.Script(FakeWatch.Open(50, cluster == 0 ? 0UL : 1), FakeWatch.Put(51, "old", "1"), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(revision, cluster));
        Server.Watch.Script(FakeWatch.Open(revision, cluster), FakeWatch.Put(revision + 1, "new", "2"));

        var events = await WatchAsync(count: 4);

        Assert.Equal(
            [
                "51: old=1",
                "interrupted",
                $"relisted at {revision} because of {revision}: new=1",
                $"{revision + 1}: new=2",
            ],
            events
        );
    }

    /// <summary>
    /// The other store has a higher revision than the first one, and writes continue there. Each write must be in the
    /// list or be reported after it. An older change that is reported after the list would undo a newer one.
    /// </summary>
    [Fact]
    public async Task Changes_of_another_store_are_reported_neither_before_its_list_nor_again_after_it()
    {
        Server.Kv.Revision = 91;
        Server.Kv.Set("new", "2");
        Server.Watch.Script(FakeWatch.Open(50, 1), FakeWatch.Put(51, "old", "1"), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(90, 7), FakeWatch.Put(91, "new", "1"));
        Server.Watch.Script(FakeWatch.Open(92, 7), FakeWatch.Put(93, "new", "3"));

        Assert.Equal(
            ["51: old=1", "interrupted", "relisted at 92 because of 92: new=2", "93: new=3"],
            await WatchAsync(count: 4)
        );
    }

    [Fact]
    public async Task Changes_of_another_store_are_not_told_while_its_list_fails()
    {
        Server.Kv.Revision = 91;
        Server.Kv.Set("new", "2");
        Server.Watch.Script(FakeWatch.Open(50, 1), FakeWatch.Put(51, "old", "1"), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(90, 7), FakeWatch.Put(91, "new", "1"));
        Server.Watch.Script(FakeWatch.Open(92, 7));

        // The first read asks which store it is. The next two are the attempts of the first list.
        var reads = 0;
        Server.Kv.Refuse = _ =>
            ++reads is 2 or 3 ? new RpcException(new Status(StatusCode.Unavailable, "etcdserver: no leader")) : null;

        Assert.Equal(
            ["51: old=1", "interrupted", "interrupted", "relisted at 92 because of 92: new=2"],
            await WatchAsync(count: 4)
        );
    }

    /// <summary>
    /// The server breaks its streams while the client finds out that the store is a different one. The requests that it
    /// gets then continue from a revision of the first store. They must not be taken for the watch that continues after
    /// the list.
    /// </summary>
    [Fact]
    public async Task A_watch_that_was_asked_for_before_the_list_is_not_the_one_behind_it()
    {
        Server.Kv.Revision = 2;
        Server.Kv.Set("new", "1");
        Server.Watch.Script(FakeWatch.Open(50), FakeWatch.Put(51, "old", "1"), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(3));
        Server.Watch.Script(FakeWatch.Open(3));
        Server.Watch.Script(FakeWatch.Open(3), FakeWatch.Put(4, "new", "2"));
        var isListed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Server.Watch.BeforeAnswers = number => number == 3 ? isListed.Task : Task.CompletedTask;
        var reads = 0;
        Server.Kv.AfterRange = () =>
        {
            if (++reads > 1)
            {
                isListed.TrySetResult();
                return;
            }

            // This read asks which store it is.
            Server.Watch.BreakStreams();
            SpinWait.SpinUntil(() => Server.Watch.Created.Count == 3, Wait.Bound);
        };

        var events = await WatchAsync(count: 5);

        Assert.Equal(
            ["51: old=1", "interrupted", "relisted at 3 because of 3: new=1", "interrupted", "4: new=2"],
            events
        );
        await Wait.UntilAsync(() => Server.Watch.Cancelled.Contains(0), "the one that nobody waits for is cancelled");
        Assert.Equal(4, Server.Watch.Created.Last().StartRevision);
    }

    [Fact]
    public async Task A_server_that_is_behind_is_not_mistaken_for_another_store()
    {
        Server.Kv.Revision = 59;
        Server.Kv.Set("a", "1");
        Server.Watch.Script(FakeWatch.Open(50), FakeWatch.Put(55, "a", "1"), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(54), FakeWatch.Put(56, "a", "2"));

        Assert.Equal(["55: a=1", "interrupted", "56: a=2"], await WatchAsync(count: 3));
        Assert.Equal([0, 56], Server.Watch.Created.Select(create => create.StartRevision));
    }

    [Fact]
    public async Task A_change_that_overtakes_the_question_about_the_store_is_not_lost()
    {
        Server.Kv.Revision = 60;
        Server.Watch.Script(FakeWatch.Open(50), FakeWatch.Put(55, "a", "1"), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(54));
        Server.Watch.Script(FakeWatch.Open(60), FakeWatch.Put(61, "a", "2"), FakeWatch.Break);
        Server.Watch.Script(FakeWatch.Open(61));
        Server.Kv.AfterRange = () =>
        {
            // The answer has revision 60. It waits until the client has shown that it has the next change.
            Server.Kv.AfterRange = null;
            Server.Watch.BreakStreams();
            SpinWait.SpinUntil(() => Server.Watch.Created.Count == 4, Wait.Bound);
        };

        Assert.Equal(["55: a=1", "interrupted", "interrupted", "61: a=2"], await WatchAsync(count: 4));
    }

    [Fact]
    public async Task A_watch_that_the_server_cancels_ends_with_the_reason()
    {
        Server.Watch.Script(
            new Concord.Protocol.Etcd.WatchResponse
            {
                Header = new() { Revision = 5 },
                Created = true,
                Canceled = true,
                WatchId = -1,
                CancelReason = "etcdserver: permission denied",
            }
        );

        var refused = await Assert.ThrowsAsync<ConcordServerException>(() => WatchAsync(count: 1));

        Assert.Contains("permission denied", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Many_watches_share_one_stream_and_each_goes_on_where_it_was()
    {
        for (var i = 0; i < 20; i++)
        {
            Server.Watch.Script(FakeWatch.Open(5), FakeWatch.Put(6 + i, "a", "1"));
        }

        Server.Watch.Script(FakeWatch.Break);
        var watches = Enumerable
            .Range(0, 20)
            .Select(async i =>
            {
                var events = new List<KvWatchEvent>();
                await foreach (
                    var news in Client.Kv.WatchAsync(
                        KeyRange.Single($"k{i}"),
                        cancellationToken: TestContext.Current.CancellationToken
                    )
                )
                {
                    events.Add(news);
                    if (events.Count == 2)
                    {
                        break;
                    }
                }

                return events;
            })
            .ToList();
        await Wait.UntilAsync(() => Server.Watch.Created.Count == 20, "all watches are created");
        Assert.Equal(1, Server.Watch.Streams);

        // Opens one more watch, and then breaks the stream for all of them.
        await using var last = Client
            .Kv.WatchAsync(KeyRange.Single("last"), cancellationToken: TestContext.Current.CancellationToken)
            .GetAsyncEnumerator();
        Assert.True(await last.MoveNextAsync());
        var all = await Task.WhenAll(watches).WaitAsync(Wait.Bound, TestContext.Current.CancellationToken);
        await Wait.UntilAsync(() => Server.Watch.Streams == 2, "the stream is opened again");

        Assert.All(all, events =>
            Assert.Equal(
                [typeof(KvWatchEvent.Changed), typeof(KvWatchEvent.Interrupted)],
                events.Select(one => one.GetType())
            )
        );
        Assert.Equal(
            Enumerable.Range(6, 20).Select(revision => (long)revision),
            all.Select(events => ((KvWatchEvent.Changed)events[0]).Revision).Order()
        );
    }

    [Fact]
    public async Task A_watch_that_nobody_reads_any_more_is_cancelled_and_the_others_go_on()
    {
        Server.Watch.Script(FakeWatch.Open(5), FakeWatch.Put(6, "a", "1"));
        Server.Watch.Script(FakeWatch.Open(5), FakeWatch.Put(6, "a", "1"));
        await using var stays = Client
            .Kv.WatchAsync(KeyRange.All, cancellationToken: TestContext.Current.CancellationToken)
            .GetAsyncEnumerator();
        Assert.True(await stays.MoveNextAsync());

        await WatchAsync(count: 1);

        await Wait.UntilAsync(() => Server.Watch.Cancelled.Count == 1, "the server is told");
        Assert.Equal([1], Server.Watch.Cancelled);
        Assert.Equal(1, Server.Watch.Streams);
    }

    /// <summary>The server refuses the whole stream, not one watch on it. Retries would never end.</summary>
    [Fact]
    public async Task A_stream_that_the_server_refuses_ends_its_watches()
    {
        Server.Watch.Refuse = new RpcException(
            new Status(StatusCode.PermissionDenied, "etcdserver: permission denied")
        );

        var refused = await Assert.ThrowsAsync<ConcordServerException>(() => WatchAsync(count: 1));

        Assert.Equal(StatusCode.PermissionDenied, refused.Status);
    }

    private async Task<List<string>> WatchAsync(int count, long startRevision = 0)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        stop.CancelAfter(TimeSpan.FromSeconds(20));
        var events = new List<string>();
        await foreach (
            var news in Client.Kv.WatchAsync(KeyRange.All, new() { StartRevision = startRevision }, stop.Token)
        )
        {
            events.Add(Describe(news));
            if (events.Count == count)
            {
                break;
            }
        }

        return events;
    }

    private static string Describe(KvWatchEvent news) =>
        news switch
        {
            KvWatchEvent.Changed changed => $"{changed.Revision}: "
                + string.Join(
                    ' ',
                    changed.Changes.Select(change =>
                        change.Deleted ? $"-{change.Key}" : $"{change.Key}={change.Current!.Value}"
                    )
                ),
            KvWatchEvent.Relisted relisted =>
                $"relisted at {relisted.Revision} because of {relisted.CompactedRevision}: "
                    + string.Join(' ', relisted.Pairs.Select(pair => $"{pair.Key}={pair.Value}")),
            _ => "interrupted",
        };
}
