using System.Buffers;
using System.IO.Pipelines;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Http.Http2;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Tests.Hosting;

public sealed class LongAnswerTests
{
    private const int AnswerBytes = 5 << 20;

    [Theory]
    [InlineData(1000)]
    [InlineData(700_000)]
    [InlineData(AnswerBytes)]
    public async Task The_web_server_gets_a_long_answer_in_parts_while_all_of_it_counts(int bytesPerWrite)
    {
        var memory = new MemoryBudget(64 << 20);
        using var share = new RequestMemory(memory, "here");
        var output = new Output(memory);
        var answer = Begin(output, share);
        var bytes = Bytes();

        foreach (var part in bytes.Chunk(bytesPerWrite))
        {
            part.CopyTo(answer.GetSpan(part.Length));
            answer.Advance(part.Length);
        }

        await answer.EndAsync();

        Assert.True(output.Written.WrittenSpan.SequenceEqual(bytes));
        Assert.All(output.Flushes, static flush => Assert.InRange(flush.Bytes, 0, 2 << 20));
        Assert.All(output.Flushes, static flush => Assert.InRange(flush.Counted, AnswerBytes, 2 * AnswerBytes));
    }

    [Fact]
    public async Task A_long_answer_that_ends_without_a_flush_is_whole()
    {
        var memory = new MemoryBudget(64 << 20);
        using var share = new RequestMemory(memory, "here");
        var output = new Output(memory);
        var answer = Begin(output, share);

        answer.Write(Bytes());
        await answer.CompleteAsync();

        Assert.True(output.Written.WrittenSpan.SequenceEqual(Bytes()));
    }

    [Fact]
    public async Task A_call_that_was_ended_cannot_go_on_with_its_answer()
    {
        var memory = new MemoryBudget(1 << 20);
        using var share = new RequestMemory(memory, "here");
        var (http, refusals) = (new DefaultHttpContext(), 0);
        http.Features.Set<IHttpResponseBodyFeature>(new Output(memory));
        var answer = CountedAnswer.Begin(http, share, () => refusals++);
        answer.Write(Bytes());
        await answer.EndAsync();

        answer.Write(Bytes());

        await Assert.ThrowsAsync<OperationCanceledException>(() => answer.EndAsync().AsTask());
        Assert.Equal(1, refusals);
    }

    [Fact]
    public async Task A_short_answer_in_a_large_buffer_is_sent()
    {
        var memory = new MemoryBudget(64 << 20);
        using var share = new RequestMemory(memory, "here");
        var output = new Output(memory);
        var answer = Begin(output, share);

        answer.GetSpan(AnswerBytes)[0] = 7;
        answer.Advance(1);
        await answer.EndAsync();

        Assert.Equal([7], output.Written.WrittenSpan.ToArray());
    }

    [Fact]
    public void A_connection_leaves_no_large_buffer_in_the_pool()
    {
        var queue = new PooledBytes();
        queue.Add(Bytes());
        var used = queue.Memory;
        queue.Clear();

        var rented = ArrayPool<byte>.Shared.Rent(AnswerBytes);

        Assert.False(used.Span.Overlaps(rented));
    }

    private static byte[] Bytes() => [.. Enumerable.Range(0, AnswerBytes).Select(static at => (byte)(at % 251))];

    private static CountedAnswer Begin(Output output, RequestMemory share)
    {
        var http = new DefaultHttpContext();
        http.Features.Set<IHttpResponseBodyFeature>(output);
        return CountedAnswer.Begin(http, share, static () => Assert.Fail("The answer was refused."));
    }

    private sealed class Output(MemoryBudget memory) : PipeWriter, IHttpResponseBodyFeature
    {
        private int _flushed;

        public ArrayBufferWriter<byte> Written { get; } = new();

        public List<(int Bytes, long Counted)> Flushes { get; } = [];

        public Stream Stream => Stream.Null;

        public PipeWriter Writer => this;

        public override void Advance(int bytes) => Written.Advance(bytes);

        public override Memory<byte> GetMemory(int sizeHint = 0) =>
            Written.GetMemory(Math.Max(4096, sizeHint))[..Math.Max(4096, sizeHint)];

        public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            Flushes.Add((Written.WrittenCount - _flushed, memory.Used));
            _flushed = Written.WrittenCount;
            return default;
        }

        public override void CancelPendingFlush() => throw new NotSupportedException();

        public override void Complete(Exception? exception = null) => _flushed = Written.WrittenCount;

        public void DisableBuffering() => throw new NotSupportedException();

        public Task StartAsync(CancellationToken cancellationToken = default) => Task.CompletedTask;

        public Task SendFileAsync(
            string path,
            long offset,
            long? count,
            CancellationToken cancellationToken = default
        ) => throw new NotSupportedException();

        Task IHttpResponseBodyFeature.CompleteAsync() => Task.CompletedTask;
    }
}
