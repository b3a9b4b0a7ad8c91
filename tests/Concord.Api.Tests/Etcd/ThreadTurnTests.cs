using System.IO.Pipelines;
using Concord.Admission;
using Concord.Api.Redis;
using Concord.Http;
using Concord.Http.Grpc;
using Concord.Protocol.Etcd;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Etcd;

/// <summary>A client whose reads and writes never wait must not keep a thread.</summary>
public sealed class ThreadTurnTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_stream_of_requests_gives_way_once_after_each_turn()
    {
        var requests = new BoundMethods<object>.CountedRequests<WatchRequest>(
            new Endless(),
            static _ => { },
            _time,
            default
        );

        Assert.False(GivesWay(() => requests.MoveNext(default)));
        _time.Advance(ThreadTurn.Longest);
        Assert.True(GivesWay(() => requests.MoveNext(default)));
        Assert.False(GivesWay(() => requests.MoveNext(default)));
    }

    [Fact]
    public void A_connection_whose_reads_do_not_wait_gives_way_once_after_each_turn()
    {
        var reader = new InlineSockets.Reader(new EndlessBytes(), _time);

        Assert.False(GivesWay(ReadAsync));
        _time.Advance(ThreadTurn.Longest);
        Assert.True(GivesWay(ReadAsync));
        Assert.False(GivesWay(ReadAsync));

        Task ReadAsync() => reader.ReadAsync().AsTask();
    }

    [Theory]
    [InlineData(false, 16)]
    [InlineData(true, 256)]
    public void A_connection_gives_way_less_often_if_its_client_pauses(bool pauses, int readsPerTurn)
    {
        var pipe = new Pipe(new(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        var reader = new InlineSockets.Reader(pipe.Reader, _time);

        Assert.Equal([readsPerTurn, 2 * readsPerTurn], Enumerable.Range(1, 2 * readsPerTurn).Where(ReadGivesWay));

        bool ReadGivesWay(int number)
        {
            var read = reader.ReadAsync().AsTask();
            _time.Advance(pauses ? InlineSockets.Pause : TimeSpan.Zero);
            var givesWay = GivesWay(() => pipe.Writer.WriteAsync(new byte[1]).AsTask());
            reader.AdvanceTo(read.Result.Buffer.End);
            return givesWay;
        }
    }

    [Fact]
    public async Task A_Redis_client_that_takes_each_long_answer_at_once_gives_way_too()
    {
        var pipe = new Pipe(new(pauseWriterThreshold: 0));
        var scheduler = TestAdmission.Scheduler(1);
        var outbox = new Outbox(pipe.Reader, pipe.Writer, _time, scheduler);

        using var busy = scheduler.TryAcquire("other")!;
        Assert.True(AnswerAsync().IsCompletedSuccessfully);
        _time.Advance(TimeSpan.FromSeconds(1));
        var answering = AnswerAsync();
        Assert.Equal((1, 0), (scheduler.QueueLength, pipe.Writer.UnflushedBytes));
        busy.Dispose();
        await answering;

        Task AnswerAsync()
        {
            pipe.Writer.WriteInOnePiece(new byte[Outbox.UnflushedMax]);
            return outbox.MakeRoomAsync().AsTask();
        }
    }

    private static bool GivesWay(Func<Task> step)
    {
        var (before, queue) = (SynchronizationContext.Current, new WaitingWork());
        SynchronizationContext.SetSynchronizationContext(queue);
        try
        {
            _ = step();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }

        queue.Next?.Invoke();
        return queue.Next is not null;
    }

    private sealed class WaitingWork : SynchronizationContext
    {
        public Action? Next { get; private set; }

        public override void Post(SendOrPostCallback d, object? state) => Next = () => d(state);
    }

    private sealed class EndlessBytes : PipeReader
    {
        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            new(new ReadResult(new(new byte[1]), isCanceled: false, isCompleted: false));

        public override bool TryRead(out ReadResult result) => throw new NotSupportedException();

        public override void AdvanceTo(SequencePosition consumed) => throw new NotSupportedException();

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => AdvanceTo(consumed);

        public override void CancelPendingRead() => throw new NotSupportedException();

        public override void Complete(Exception? exception = null) => throw new NotSupportedException();
    }

    private sealed class Endless : IAsyncStreamReader<WatchRequest>
    {
        public WatchRequest Current { get; } = new();

        public Task<bool> MoveNext(CancellationToken cancellationToken) => Task.FromResult(true);
    }
}
