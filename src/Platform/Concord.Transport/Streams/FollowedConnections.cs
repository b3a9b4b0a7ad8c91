using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Concord.Admission;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Transport.Streams;

/// <summary>Shows all frames to <see cref="StreamRoom"/>, because Kestrel does not report its streams.</summary>
/// <param name="reportClosed">Gets the client of each connection that the room closes.</param>
public sealed class FollowedConnections(AdmissionControl admission, StreamRoom room, Action<EndPoint?> reportClosed)
{
    /// <summary>A client sends these bytes before its first frame.</summary>
    private const int PrefaceBytes = 24;

    /// <summary>So many new streams may wait for a thread. Their size is unknown until they get one.</summary>
    private const int StartingMax = 32;

    /// <summary>After so many frames, a connection lets the others use its thread.</summary>
    private const int FramesPerTurn = 64;

    /// <summary>The objects of a header, without its text.</summary>
    private const int HeaderBytes = 100;

    /// <summary>Has one item for each stream that waits for a thread.</summary>
    private readonly Channel<bool> _starting = Channel.CreateBounded<bool>(StartingMax);
    private readonly FairScheduler _input = admission.Scheduler(WorkClass.ConnectionInput);

    /// <summary>The first middleware. It reports the headers of a call.</summary>
    public static async Task WeighAsync(HttpContext http, RequestDelegate next)
    {
        // The target is also kept as path and query.
        var target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        var bytes = BytesOf(http.Request.Headers) + (2L * sizeof(char) * target.Length);
        var id = http.Features.GetRequiredFeature<IHttp2StreamIdFeature>().StreamId;
        var stream = http.Features.GetRequiredFeature<StreamRoom.Connection>().Find(id);
        http.Features.Set(stream);
        stream?.BeginCall(bytes);
        try
        {
            await next(http);
        }
        finally
        {
            stream?.EndCall(bytes + BytesOf(http.Response.Headers));
        }
    }

    public ConnectionDelegate Wrap(ConnectionDelegate next) =>
        async connection =>
        {
            using var streams = room.Open(
                () =>
                {
                    reportClosed(connection.RemoteEndPoint);
                    ThreadPool.UnsafeQueueUserWorkItem(static one => one.Abort(), connection, preferLocal: false);
                },
                connection.Features.Get<ConnectionSlot>()?.Address ?? ""
            );
            connection.Features.Set(streams);
            connection.Transport = new Transport(
                new Reader(connection.Transport.Input, streams, _starting, _input),
                new Writer(connection.Transport.Output, streams)
            );
            await next(connection);
        };

    private static long BytesOf(IHeaderDictionary headers) =>
        headers.Sum(static header =>
            header.Value.Sum(value => HeaderBytes + (sizeof(char) * (header.Key.Length + (value?.Length ?? 0))))
        );

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    /// <summary>Gives Kestrel at most one new frame with each read.</summary>
    private sealed class Reader(
        PipeReader inner,
        StreamRoom.Connection streams,
        Channel<bool> starting,
        FairScheduler input
    ) : PipeReader
    {
        private readonly FrameScanner _frames = new(PrefaceBytes);
        private ReadOnlySequence<byte> _given;

        /// <summary>The bytes that were scanned, but that Kestrel has not consumed.</summary>
        private long _scanned;
        private uint _frameCount;

        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            var read = await inner.ReadAsync(cancellationToken);
            _scanned += _frames.Take(new SequenceReader<byte>(read.Buffer.Slice(_scanned)).UnreadSpan, out var found);
            if (found is { } frame)
            {
                if (++_frameCount % FramesPerTurn == 0)
                {
                    await input.YieldAsync(streams.Address, CancellationToken.None);
                }

                if (frame.IsHeaders)
                {
                    // The call waits in the same queue of the thread pool.
                    await starting.Writer.WriteAsync(true, cancellationToken);
                    ThreadPool.UnsafeQueueUserWorkItem(
                        static all => all.TryRead(out _),
                        starting.Reader,
                        preferLocal: false
                    );
                }

                if (!streams.Received(frame))
                {
                    throw new ConnectionAbortedException();
                }
            }

            _given = read.Buffer.Slice(0, _scanned);
            return new(_given, read.IsCanceled, read.IsCompleted && _scanned == read.Buffer.Length);
        }

        public override bool TryRead(out ReadResult result)
        {
            result = default;
            return false;
        }

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            _scanned = _given.Slice(consumed).Length;
            inner.AdvanceTo(consumed, examined);
        }

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);
    }

    private sealed class Writer(PipeWriter inner, StreamRoom.Connection streams) : PipeWriter
    {
        private readonly FrameScanner _frames = new(0);
        private Memory<byte> _given;

        public override Memory<byte> GetMemory(int sizeHint = 0) => _given = inner.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

        public override void Advance(int bytes)
        {
            for (var at = 0; at < bytes; )
            {
                at += _frames.Take(_given.Span[at..bytes], out var frame);
                if (frame is { IsLast: true } last)
                {
                    streams.Find(last.Stream)?.Answered();
                }
            }

            _given = _given[bytes..];
            inner.Advance(bytes);
        }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            inner.FlushAsync(cancellationToken);

        public override void CancelPendingFlush() => inner.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);
    }
}
