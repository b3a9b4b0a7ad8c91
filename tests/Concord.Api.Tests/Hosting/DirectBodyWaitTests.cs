using System.Buffers;
using System.IO.Pipelines;
using Concord.Api.Native.Configs.Rpc;
using Concord.Http.Calls;
using Concord.Http.Http2;
using Concord.Tests.Client;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Tests.Hosting;

/// <summary>When a direct body waits. Without a web server, these tests decide the order of events.</summary>
public sealed class DirectBodyWaitTests
{
    private const int FirstWindow = 65_535;

    [Fact]
    public async Task Bodies_that_wait_for_the_connection_get_one_frame_each_in_turn()
    {
        var wire = new Wire();
        var (first, second) = (wire.Begin(1), wire.Begin(3));
        await first.WriteAsync(new byte[FirstWindow], TestContext.Current.CancellationToken);
        await wire.DataAsync(frames: 4);
        wire.Output.TryGrowWindow(1, FirstWindow);
        Task[] writes = [Write(first, 40_000), Write(second, 20_000)];

        wire.Output.GrowWindow(60_000);

        Assert.Equal([(1, 16_384), (3, 16_384), (1, 16_384), (3, 3_616), (1, 7_232)], await wire.DataAsync(frames: 5));
        await Task.WhenAll(writes).WaitAsync(Wait.Bound, TestContext.Current.CancellationToken);
    }

    /// <summary>No call counts the output of a connection, and a client may open many connections.</summary>
    [Fact]
    public async Task A_body_keeps_its_bytes_while_the_socket_is_behind()
    {
        var wire = new Wire(socketBytes: 500);
        var body = wire.Begin(1);
        await Write(body, 1_000);

        var write = Write(body, 2_000);

        Assert.Equal((false, 2_000), (write.IsCompleted, body.UnflushedBytes));
        Assert.Equal([(1, 1_000), (1, 2_000)], await wire.DataAsync(frames: 2));
        await write.WaitAsync(Wait.Bound, TestContext.Current.CancellationToken);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_long_batch_counts_until_the_client_reads_it_or_the_connection_ends(bool reads)
    {
        var wire = new Wire(socketBytes: 500);
        var body = wire.Begin(1);

        await Write(body, 60_000);

        Assert.Equal(256 << 10, wire.BatchBytes);
        if (reads)
        {
            await wire.DataAsync(frames: 4);
        }
        else
        {
            wire.Output.Abort("The test ends the connection.");
        }

        await Wait.UntilAsync(() => wire.BatchBytes == 0, "the batch no longer counts");
    }

    /// <summary>One long value for a thousand clients that do not read could end a server with 256 MB.</summary>
    [Fact]
    public async Task Without_room_the_batches_are_short_and_nothing_is_lost()
    {
        const int Short = 16_312;
        var wire = new Wire(socketBytes: 500) { HasRoomForBatches = false };
        var body = wire.Begin(1);

        var write = Write(body, (3 * Short) + 1);

        Assert.Equal((false, (2 * Short) + 1), (write.IsCompleted, body.UnflushedBytes));
        Assert.Equal([(1, Short), (1, Short), (1, Short), (1, 1)], await wire.DataAsync(frames: 4));
        await write.WaitAsync(Wait.Bound, TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_body_whose_window_a_setting_has_taken_lets_the_next_one_go_first()
    {
        var wire = new Wire();
        var (first, second) = (wire.Begin(1), wire.Begin(3));
        await Write(first, FirstWindow);
        await wire.DataAsync(frames: 4);
        wire.Output.TryGrowWindow(1, 100);
        Task[] writes = [Write(first, 100), Write(second, 100)];

        wire.Output.ApplySettings(1_000);
        wire.Output.GrowWindow(1_000);

        Assert.Equal([(3, 100)], await wire.DataAsync(frames: 1));
        Assert.False(writes[0].IsCompleted);
    }

    /// <summary>A call counts for one part. A part with the prefix of its message would take twice as much.</summary>
    [Fact]
    public void A_long_shared_message_waits_with_its_prefix_alone()
    {
        var body = new Wire(streamWindow: 0).Begin(1);

        WatchFrame.Begin(body, subscription: 0, eventBytes: 100_000);
        var write = SharedMessage.WriteAsync(body, new byte[100_000], null, CancellationToken.None).AsTask();

        Assert.Equal((false, 5), (write.IsCompleted, body.UnflushedBytes));
    }

    private static Task<FlushResult> Write(PipeWriter body, int bytes) => body.WriteAsync(new byte[bytes]).AsTask();

    private sealed record StreamNumber(int StreamId) : IHttp2StreamIdFeature;

    /// <summary>The output of a connection, and the socket behind it.</summary>
    private sealed class Wire : IDuplexPipe
    {
        private readonly Pipe _socket;

        public Wire(int streamWindow = FirstWindow, int socketBytes = 1 << 20)
        {
            _socket = new(new(pauseWriterThreshold: socketBytes, resumeWriterThreshold: socketBytes));
            var connection = new DefaultConnectionContext { Transport = this };
            Output = new(connection, static _ => true, HoldBatches, new(static _ => true, TimeProvider.System));
            Output.ApplySettings(streamWindow);
        }

        public BypassOutput Output { get; }

        public bool HasRoomForBatches { get; init; } = true;

        /// <summary>The memory that counts for long batches.</summary>
        public long BatchBytes { get; private set; }

        public PipeReader Input { get; } = new Pipe().Reader;

        PipeWriter IDuplexPipe.Output => _socket.Writer;

        /// <summary>Begins a call. Its headers are only noted, because another thread would send them.</summary>
        public PipeWriter Begin(int stream)
        {
            var http = new DefaultHttpContext();
            http.Features.Set(new Bypass(Input, Output, TimeProvider.System));
            http.Features.Set<IHttp2StreamIdFeature>(new StreamNumber(stream));
            var body = DirectBody.For(http);
            Output.Bodies.Note(new(1, FrameType.Headers, FrameOptions.EndHeaders, stream));
            return body;
        }

        /// <summary>The streams and the lengths of the next frames.</summary>
        public async Task<List<(int Stream, int Length)>> DataAsync(int frames)
        {
            // The reader of the connection does this after the increments that it has received.
            Output.EndBatch();
            List<(int, int)> read = [];
            while (read.Count < frames)
            {
                var frame = await ReadAsync();
                Assert.Equal(FrameType.Data, frame.Type);
                read.Add((frame.Stream, frame.Length));
            }

            return read;
        }

        private bool HoldBatches(long bytes)
        {
            BatchBytes = HasRoomForBatches ? bytes : 0;
            return BatchBytes == bytes;
        }

        private async Task<Frame> ReadAsync()
        {
            var bytes = (await _socket.Reader.ReadAsync().AsTask().WaitAsync(Wait.Bound)).Buffer;
            var frame = Frame.Read(bytes.Slice(0, Frame.HeaderBytes).ToArray());
            _socket.Reader.AdvanceTo(bytes.GetPosition(frame.Size));
            return frame;
        }
    }
}
