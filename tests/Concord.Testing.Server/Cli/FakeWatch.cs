using System.Collections.Concurrent;
using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Tests.Cli;

/// <summary>Each new watch gets the next script of the test. After the last script, a watch gets no answers.</summary>
internal sealed class FakeWatch : Watch.WatchBase
{
    private readonly ConcurrentQueue<WatchResponse[]> _scripts = new();
    private readonly CancellationTokenSource _end = new();

    private CancellationTokenSource _life = new();
    private int _streams;

    public int Streams => Volatile.Read(ref _streams);

    public ConcurrentQueue<WatchCreateRequest> Created { get; } = new();

    public RpcException? Refuse { get; set; }

    public ConcurrentQueue<long> Cancelled { get; } = new();

    /// <summary>
    /// The answers to one watch. <see cref="Break"/> at the end breaks the stream, as when a server fails.
    /// </summary>
    public void Script(params WatchResponse[] answers) => _scripts.Enqueue(answers);

    public void EndAll() => _end.Cancel();

    /// <summary>
    /// Is awaited before a new watch gets its answers. The argument is the number of the watch, from 1.
    /// </summary>
    public Func<int, Task> BeforeAnswers { get; set; } = static _ => Task.CompletedTask;

    /// <summary>Breaks the open streams, as when a server restarts.</summary>
    public void BreakStreams() => Interlocked.Exchange(ref _life, new()).Cancel();

    public static WatchResponse Open(long revision, ulong cluster = 0) =>
        new()
        {
            Header = new() { Revision = revision, ClusterId = cluster },
            Created = true,
        };

    public static WatchResponse Put(long revision, string key, string value, bool fragment = false) =>
        new()
        {
            Header = new() { Revision = revision },
            Fragment = fragment,
            Events =
            {
                new Event
                {
                    Type = Event.Types.EventType.Put,
                    Kv = new()
                    {
                        Key = ByteString.CopyFromUtf8(key),
                        Value = ByteString.CopyFromUtf8(value),
                        CreateRevision = revision,
                        ModRevision = revision,
                        Version = 1,
                    },
                },
            },
        };

    public static WatchResponse Delete(long revision, string key) =>
        new()
        {
            Header = new() { Revision = revision },
            Events =
            {
                new Event
                {
                    Type = Event.Types.EventType.Delete,
                    Kv = new() { Key = ByteString.CopyFromUtf8(key), ModRevision = revision },
                },
            },
        };

    public static WatchResponse Progress(long revision) => new() { Header = new() { Revision = revision } };

    public static WatchResponse Compacted(long revision) =>
        new()
        {
            Header = new(),
            Canceled = true,
            CompactRevision = revision,
        };

    public static WatchResponse Break { get; } = new();

    public override async Task Watch(
        IAsyncStreamReader<WatchRequest> requestStream,
        IServerStreamWriter<WatchResponse> responseStream,
        ServerCallContext context
    )
    {
        var life = Volatile.Read(ref _life).Token;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(_end.Token, life, context.CancellationToken);
        try
        {
            await AnswerAsync(requestStream, responseStream, end);
        }
        catch (OperationCanceledException) when (life.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "the server is going away"));
        }
    }

    private async Task AnswerAsync(
        IAsyncStreamReader<WatchRequest> requestStream,
        IServerStreamWriter<WatchResponse> responseStream,
        CancellationTokenSource end
    )
    {
        Interlocked.Increment(ref _streams);
        if (Refuse is not null)
        {
            throw Refuse;
        }

        var lastId = -1L;
        while (await requestStream.MoveNext(end.Token))
        {
            if (requestStream.Current.CancelRequest is { } cancel)
            {
                Cancelled.Enqueue(cancel.WatchId);
            }

            if (requestStream.Current.CreateRequest is not { } create)
            {
                continue;
            }

            Created.Enqueue(create);
            lastId++;
            await BeforeAnswers(Created.Count).WaitAsync(end.Token);
            foreach (var answer in _scripts.TryDequeue(out var script) ? script : [])
            {
                if (ReferenceEquals(answer, Break))
                {
                    throw new RpcException(new Status(StatusCode.Unavailable, "the server is going away"));
                }

                await responseStream.WriteAsync(
                    answer.WatchId == 0 ? new WatchResponse(answer) { WatchId = lastId } : answer,
                    end.Token
                );
            }
        }
    }
}
