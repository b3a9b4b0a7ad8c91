using System.Buffers;
using System.IO.Pipelines;
using Concord.Admission;
using Concord.Http;
using Concord.Http.Calls;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Tests.Hosting;

/// <summary>One put can make thousands of calls write at once, so a copy must not come before its count.</summary>
public sealed class CountedAnswerTests : IDisposable
{
    private const int Room = 1 << 20;

    private readonly MemoryBudget _memory = new(Room);
    private readonly Pipe _pipe = new(new(pauseWriterThreshold: 0));
    private readonly RequestMemory _call;
    private readonly CountedAnswer _answer;
    private bool _isRefused;

    public CountedAnswerTests()
    {
        _call = new(_memory, "a");
        Assert.True(_call.TryBegin(0));
        _answer = new(new DefaultHttpContext(), new Body(_pipe.Writer), _call, () => _isRefused = true);
    }

    public void Dispose() => _call.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_web_server_gets_no_copy_of_an_answer_without_room(bool isOnePiece)
    {
        Assert.True(_memory.TryTake("b", Room - _memory.Used));

        Write(new byte[250_000], isOnePiece);

        Assert.True((await _answer.FlushAsync(TestContext.Current.CancellationToken)).IsCompleted);
        Assert.True(_isRefused);
        Assert.InRange(_pipe.Writer.UnflushedBytes, 0, 25_000);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_answer_counts_from_its_copy_until_it_is_taken(bool isOnePiece)
    {
        Write(new byte[250_000], isOnePiece);
        Assert.InRange(_memory.Used, 250_000, 300_000);

        await _answer.FlushAsync(TestContext.Current.CancellationToken);
        Assert.Equal(MemoryBudget.BytesPerCall, _memory.Used);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_answer_is_whole_if_there_is_room_again_at_its_flush(bool isOnePiece)
    {
        var others = Room - _memory.Used;
        Assert.True(_memory.TryTake("b", others));
        var bytes = Enumerable.Range(0, 250_000).Select(static i => (byte)(i % 251)).ToArray();

        Write(bytes, isOnePiece);
        _memory.Give("b", others);
        await _answer.FlushAsync(TestContext.Current.CancellationToken);

        Assert.True(_pipe.Reader.TryRead(out var read));
        Assert.Equal(bytes, read.Buffer.ToArray());
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 400_000)]
    public async Task The_list_of_a_refused_answer_counts_only_while_its_service_runs(bool hasEnded, long listBytes)
    {
        Assert.True(_call.TryHoldList(400_000));
        Write(new byte[Room], isOnePiece: true);

        await (
            hasEnded ? _answer.EndAsync().AsTask() : _answer.FlushAsync(TestContext.Current.CancellationToken).AsTask()
        );

        Assert.True(_isRefused);
        Assert.Equal(MemoryBudget.BytesPerCall + listBytes, _memory.Used);
    }

    [Fact]
    public async Task An_answer_in_many_writes_has_as_much_room_as_one_in_a_single_write()
    {
        Write(new byte[900_000], isOnePiece: false);

        await _answer.FlushAsync(TestContext.Current.CancellationToken);

        Assert.False(_isRefused);
    }

    [Fact]
    public async Task A_large_buffer_for_a_short_answer_counts_only_until_the_flush()
    {
        _answer.GetSpan(100_000);
        _answer.Advance(10);

        await _answer.FlushAsync(TestContext.Current.CancellationToken);

        Assert.Equal(MemoryBudget.BytesPerCall, _memory.Used);
    }

    [Fact]
    public void The_beginning_of_an_answer_does_not_lower_the_count_of_the_whole()
    {
        Assert.True(_call.TryHoldAnswer(400_000));

        Write(new byte[50_000], isOnePiece: false);

        Assert.Equal(MemoryBudget.BytesPerCall + 400_000, _memory.Used);
    }

    [Theory]
    [InlineData(100, 0)]
    [InlineData(30_000, 2)]
    public void A_copy_gives_its_thread_back_after_each_further_long_part(int bytes, int turns)
    {
        var (before, counting) = (SynchronizationContext.Current, new CountedTurns());
        SynchronizationContext.SetSynchronizationContext(counting);
        try
        {
            for (var i = 0; i < 3; i++)
            {
                _ = _answer.Stream.WriteAsync(new byte[bytes], TestContext.Current.CancellationToken).AsTask();
            }
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(before);
        }

        Assert.Equal((turns, 3L * bytes), (counting.Count, _answer.WrittenBytes));
    }

    private void Write(byte[] bytes, bool isOnePiece)
    {
        if (isOnePiece)
        {
            _answer.WriteInOnePiece(bytes);
        }
        else
        {
            _answer.Write(bytes);
        }
    }

    private sealed class CountedTurns : SynchronizationContext
    {
        public int Count { get; private set; }

        public override void Post(SendOrPostCallback d, object? state)
        {
            Count++;
            d(state);
        }
    }

    private sealed class Body(PipeWriter writer) : StreamResponseBodyFeature(Stream.Null), IHttpResponseBodyFeature
    {
        PipeWriter IHttpResponseBodyFeature.Writer => writer;
    }
}
