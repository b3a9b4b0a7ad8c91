using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Concord.Admission;
using Concord.Agent;
using Concord.Agent.Cache;
using Concord.Agent.Forwarding;
using Concord.Client;
using Concord.Protocol.V1;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Agent;

/// <summary>The limits of watches and reads. The tests write the stream of the server themselves.</summary>
public sealed class SharedWatchesTests : IAsyncDisposable
{
    private const int EmptyWatchBytes = LongAnswers.ShortBytes + CallBudget.IncludedBytes;

    private readonly AgentFolder _folder = new();
    private readonly CancellationTokenSource _patience = new(Wait.Bound);
    private readonly Pipe _stream = new(new(pauseWriterThreshold: 0));
    private readonly TaskCompletionSource<CallBudget.Call?> _caller = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly LongAnswers _answers = new(TestAdmission.Create(), 0, new FakeTimeProvider());
    private readonly AgentOptions _options;
    private readonly ConcordClient _client;
    private readonly AnswerStore _store;
    private readonly Upstream _upstream;
    private readonly SharedWatches _watches;

    public SharedWatchesTests()
    {
        var log = new AgentLog(NullLogger.Instance);
        _options = new AgentOptions
        {
            Name = "a",
            Endpoints = [TestClients.Dead()],
            Listen = new(IPAddress.Loopback, 0),
            GossipListen = new(IPAddress.Loopback, 0),
            DataDir = _folder.FullName,
        };
        _client = new(
            new ConcordClientOptions
            {
                Endpoints = _options.Endpoints,
                CallTimeout = Wait.Bound,
                WrapHandler = _ => _answers.Wrap(new Server(this)),
            }
        );
        _store = _folder.OpenStore(_options);
        _upstream = new(TestAdmission.Create(), _client, _options with { CallBytesMax = 0 }, _store, log)
        {
            ReadTimeout = Wait.Bound,
        };
        _watches = new(_upstream, _store, new FakeTimeProvider()) { LastIdleBytesMax = 20 << 20 };
    }

    private CancellationToken Stop => _patience.Token;

    public async ValueTask DisposeAsync()
    {
        _watches.Dispose();
        await _client.DisposeAsync();
        _patience.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public Task A_watch_does_not_run_as_the_call_of_its_first_follower() =>
        new CallBudget(TestAdmission.Create(), 1 << 20).ServeAsync(
            new DefaultHttpContext { Connection = { Id = "one" } },
            async _ =>
            {
                using var reader = _watches.Open(new());
                Assert.Null(await _caller.Task.WaitAsync(Stop));
            }
        );

    [Fact]
    public async Task A_message_that_waits_for_a_place_counts_for_a_present_follower()
    {
        await _answers.Wrap(new MemoryStream([0, 1, 0, 0, 0])).ReadExactlyAsync(new byte[5], Stop);
        var counted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _watches.Open(new()).Dispose();
        using var reader = _watches.Open(new(), tryHold: bytes => bytes == EmptyWatchBytes || counted.TrySetResult());

        // The first window always counts. This message lets it grow.
        await SendAsync(new() { Full = new() { Instances = { new ServiceInstance { Id = new('i', 2_000) } } } });
        await reader.NextAsync(Stop);
        Assert.False(counted.Task.IsCompleted);
        await AnnounceAsync(LongAnswers.UsualBytes + 1);

        await counted.Task.WaitAsync(Stop);
    }

    [Fact]
    public async Task Followers_of_a_small_view_need_no_room_when_it_grows_or_moves()
    {
        var room = new CallBudget(TestAdmission.Create(), 1 << 20);
        var (oldest, next) = (Begin("oldest"), Begin("next"));
        var refusals = 0;
        var leaving = Follow(oldest);
        using var staying = Follow(next);
        var closed = new TaskCompletionSource();
        var connect = room.CountConnection(_ => closed.Task);
        var connections = Task.WhenAll(Enumerable.Range(0, 32).Select(_ => connect(new DefaultConnectionContext())));

        await SendAsync(new() { Full = new() { Instances = { new ServiceInstance { Id = "new" } } } });
        await staying.NextAsync(Stop);
        Assert.Equal(0, refusals);
        leaving.Dispose();
        await SendAsync(new() { Delta = new() { Set = { new ServiceInstance { Id = "newer" } } } });
        await staying.NextAsync(Stop);
        Assert.Equal(0, refusals);

        closed.SetResult();
        await connections;

        CallBudget.Call Begin(string connection)
        {
            var call = new CallBudget.Call(room, new DefaultHttpContext { Connection = { Id = connection } });
            Assert.True(call.TryHoldRequest(0));
            return call;
        }

        SharedWatches.Reader Follow(CallBudget.Call call) =>
            _watches.Open(new(), tryHold: bytes => call.TryHoldViews(bytes) || ++refusals < 0, move: call.MoveViews);
    }

    [Fact]
    public void Filters_with_the_same_hash_have_different_keys()
    {
        using var one = _watches.Open(new() { Zone = "a", Version = "a" });
        using var equal = _watches.Open(new() { Zone = "a", Version = "a" });
        using var other = _watches.Open(new() { Zone = "b", Version = "b" });

        Assert.Same(one.Shared, equal.Shared);
        Assert.NotEqual(one.Shared.Key, other.Shared.Key);
    }

    [Fact]
    public async Task A_write_that_waits_for_the_process_keeps_no_parsed_view()
    {
        await WriteAsync(new WatchConfigResponse { Full = new() }, isKept: false);
        await WriteAsync(new WatchConfigResponse { Delta = new() }, isKept: false);
        await WriteAsync(new WatchServicesResponse { Full = new() }, isKept: false);
        await WriteAsync(new WatchServicesResponse { Delta = new() }, isKept: false);

        // All followers get the same heartbeat.
        await WriteAsync(new WatchServicesResponse { Heartbeat = new() }, isKept: true);

        Task WriteAsync<T>(T message, bool isKept)
            where T : class, IMessage<T> =>
            new CallBudget(TestAdmission.Create(), 1 << 20).ServeAsync(
                new DefaultHttpContext { Connection = { Id = "one" } },
                async _ =>
                {
                    var (whole, answers) = (message.Clone(), new Messages<T>());
                    var writing = new CountedAnswers.Writer<T>(answers, CallBudget.Current!, false).WriteAsync(
                        message,
                        Stop
                    );

                    Assert.Equal(isKept, message.CalculateSize() > 0);
                    Assert.Equal(whole, await answers.NextAsync(Stop));
                    await writing;
                }
            );
    }

    [Fact]
    public async Task A_saved_view_is_not_read_while_a_heartbeat_waits_for_the_process()
    {
        var time = new FakeTimeProvider();
        await using var client = new ConcordClient(TestClients.Options(TestClients.Dead()));
        var away = new Upstream(TestAdmission.Create(), client, _options, _store, new(NullLogger.Instance))
        {
            ReadTimeout = TimeSpan.FromMilliseconds(100),
        };
        var lifetime = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var (requests, answers) = (new Messages<WatchConfigRequest>(), new Messages<WatchConfigResponse>());
        var late = new ViewId { Application = "late" };
        _store.Remember("ConfigView", new ViewId(), new EffectiveConfiguration());
        var watching = new AgentConfigsService(away, _store, time, lifetime).Watch(
            requests,
            answers,
            new TestCallContext("")
        );
        await requests.WriteAsync(new() { Subscribe = new() }, Stop);
        await answers.NextAsync(Stop);
        await Wait.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(15));
                return answers.IsWaiting;
            },
            "a heartbeat waits"
        );

        await requests.WriteAsync(new() { Subscribe = new() { View = late } }, Stop);
        _store.Remember("ConfigView", late, new EffectiveConfiguration { Release = 2 });

        Assert.NotNull((await answers.NextAsync(Stop)).Heartbeat);
        Assert.Equal(2, (await answers.NextAsync(Stop)).Full?.Release);
        lifetime.StopApplication();
        await Assert.ThrowsAsync<RpcException>(() => watching);
    }

    [Fact]
    public async Task A_view_that_is_too_long_is_refused_before_it_is_received()
    {
        using var reader = _watches.Open(new());

        await AnnounceAsync(20 << 20);

        var refusal = await Assert.ThrowsAsync<RpcException>(() => reader.NextAsync(Stop));
        Assert.Equal(CallBudget.NoRoom().Status, refusal.Status);
    }

    [Theory]
    [InlineData(1_000, true)]
    [InlineData(10_000, false)]
    public async Task The_whole_view_replaces_waiting_changes_without_room(int room, bool isWhole)
    {
        using var slow = _watches.Open(new(), tryHoldWaiting: bytes => bytes <= room);
        using var fast = _watches.Open(new());
        await SendAsync(new() { Full = new() });
        await Task.WhenAll(slow.NextAsync(Stop), fast.NextAsync(Stop));

        await SendAsync(new() { Delta = new() { Set = { new ServiceInstance { Id = new('i', 1000) } } } });
        await fast.NextAsync(Stop);

        Assert.Equal(isWhole, (await slow.NextAsync(Stop)).Full is not null);
    }

    [Fact]
    public async Task Watches_without_followers_are_limited_when_they_grow()
    {
        var reader = _watches.Open(new());
        var ended = new TaskCompletionSource().Task.WaitAsync(reader.Shared.Stop.Token);
        reader.Dispose();
        await _caller.Task.WaitAsync(Stop);
        _watches.Open(new() { Service = "other" }).Dispose();

        await SendAsync(new() { Full = new() { Instances = { new ServiceInstance { Id = new('i', 9 << 20) } } } });

        await Task.WhenAny(ended).WaitAsync(Stop);
        Assert.Equal(1, _watches.Count);
    }

    [Theory]
    [InlineData(9 << 20, 1)]
    [InlineData(11 << 20, 0)]
    public async Task A_single_watch_without_followers_has_a_higher_limit(int characters, int kept)
    {
        var instance = new ServiceInstance { Id = new('i', characters) };
        using (var reader = _watches.Open(new()))
        {
            await SendAsync(new() { Full = new() { Instances = { instance } } });
            await reader.NextAsync(Stop);
        }

        Assert.Equal(kept, _watches.Count);
    }

    [Fact]
    public async Task A_watch_without_memory_ends_the_calls_of_its_followers()
    {
        using var reader = _watches.Open(new(), tryHold: n =>
            n == EmptyWatchBytes ? true : throw new InsufficientMemoryException()
        );

        await SendAsync(new() { Full = new() { Instances = { new ServiceInstance { Id = new('i', 9_000) } } } });

        var refusal = await Assert.ThrowsAsync<RpcException>(() => reader.NextAsync(Stop));
        Assert.Equal((CallBudget.NoRoom().Status, 0), (refusal.Status, _watches.Count));
    }

    [Theory]
    [InlineData(100, false)]
    [InlineData(100_000, true)]
    public async Task Only_a_long_view_waits_for_a_turn(int characters, bool waits)
    {
        using var first = _watches.Open(new());
        using var second = _watches.Open(new());
        await SendAsync(new() { Full = new() { Instances = { new ServiceInstance { Id = new('i', characters) } } } });
        await first.NextAsync(Stop);
        var room = new CallBudget(TestAdmission.With(WorkClass.AgentEncode, 1), 1 << 20);
        await room.Encoding.OccupyAsync("other", Stop);

        var http = new DefaultHttpContext { Connection = { Id = "one" } };
        var call = room.ServeAsync(http, async _ => await second.NextAsync(Stop));

        Assert.Equal(waits, room.Encoding.HasWaitingBesides("other"));
        room.Encoding.Vacate();
        await call;
    }

    [Fact]
    public async Task Only_the_first_view_of_a_follower_is_encoded_before_the_changes_of_others()
    {
        var view = new WatchServicesResponse
        {
            Full = new() { Instances = { new ServiceInstance { Id = new('i', 100_000) } } },
        };
        using var older = _watches.Open(new());
        using var newer = _watches.Open(new());
        await SendAsync(view);
        await older.NextAsync(Stop);
        var room = new CallBudget(TestAdmission.With(WorkClass.AgentEncode, 1), 1 << 20);
        await room.Encoding.OccupyAsync("other", Stop);

        // The test keeps each place that it gets, so the follower can only have had its turn before.
        Assert.False(await IsLeftWaitingAsync());
        await SendAsync(view);
        await older.NextAsync(Stop);
        Assert.True(await IsLeftWaitingAsync());

        async Task<bool> IsLeftWaitingAsync()
        {
            var change = room.Encoding.OccupyAsync("other", Stop);
            var http = new DefaultHttpContext { Connection = { Id = "one" } };
            var call = room.ServeAsync(http, async _ => await newer.NextAsync(Stop));
            room.Encoding.Vacate();
            await change;
            var waits = room.Encoding.HasWaitingBesides("other");
            room.Encoding.Vacate();
            await call;
            await room.Encoding.OccupyAsync("other", Stop);
            return waits;
        }
    }

    [Theory]
    [InlineData("new")]
    [InlineData(null)]
    public async Task A_late_answer_does_not_replace_the_result_of_a_later_read(string? later)
    {
        var late = new TaskCompletionSource<ViewId>();
        using var asked = new SemaphoreSlim(0);
        var first = ReadAsync(late.Task);
        await asked.WaitAsync(Stop);
        var withdrawn = new ConcordServerException(StatusCode.NotFound, new() { Message = "No." }, null);
        await Task.WhenAny(
            ReadAsync(
                later is null
                    ? Task.FromException<ViewId>(withdrawn)
                    : Task.FromResult(new ViewId { Application = later })
            )
        );

        late.SetResult(new() { Application = "old" });

        Assert.Equal("old", (await first).Application);
        Assert.Equal(later, _store.Recall("Read", new ViewId(), ViewId.Parser)?.Application);

        Task<ViewId> ReadAsync(Task<ViewId> answer)
        {
            return _upstream.ReadAsync("Read", new ViewId(), ViewId.Parser, Ask, new TestCallContext("one"));

            AsyncUnaryCall<ViewId> Ask(CallOptions options)
            {
                asked.Release();
                return new(answer, Task.FromResult(Metadata.Empty), () => default, () => [], () => { });
            }
        }
    }

    [Fact]
    public async Task Connections_take_turns_for_single_reads()
    {
        var (first, others) = (new TaskCompletionSource<ViewId>(), new TaskCompletionSource<ViewId>());
        var asked = new System.Collections.Concurrent.ConcurrentQueue<string>();
        var permits = WorkClass.AgentRead(0).Concurrency;
        var slow = Enumerable.Range(1, permits - 1).Select(_ => ReadAsync("slow", others.Task)).ToList();
        List<Task> burst = [ReadAsync("a", first.Task)];
        await Wait.UntilAsync(() => asked.Count == permits, "all permits are in use");
        burst.AddRange("aaab".Select(peer => ReadAsync($"{peer}", first.Task)));

        // A cancelled read does not wait for the disk.
        first.SetCanceled(Stop);
        await Task.WhenAny(Task.WhenAll(burst));
        others.SetCanceled(Stop);
        await Task.WhenAny(Task.WhenAll(slow));

        Assert.Equal("aabaa", string.Concat(asked.Where(static peer => peer != "slow")));

        Task ReadAsync(string peer, Task<ViewId> answer)
        {
            return _upstream.ReadAsync("Read", new ViewId(), ViewId.Parser, Ask, new TestCallContext(peer));

            AsyncUnaryCall<ViewId> Ask(CallOptions options)
            {
                asked.Enqueue(peer);
                return new(answer, Task.FromResult(Metadata.Empty), () => default, () => [], () => { });
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task One_connection_has_only_a_few_single_calls_at_the_servers(bool isSaved)
    {
        var upstream = new Upstream(TestAdmission.Create(), _client, _options, _store, new(NullLogger.Instance))
        {
            ReadTimeout = Wait.Bound,
        };
        var (room, answer) = (new CallBudget(TestAdmission.Create(), 1 << 30), new TaskCompletionSource<ViewId>());
        var asked = Channel.CreateUnbounded<string>();
        FairScheduler? places = null;
        var reads = Enumerable.Range(0, WorkClass.AgentCall.Concurrency + 1).Select(_ => ReadAsync("busy")).ToList();
        Assert.True(places!.HasWaitingBesides(""));

        reads.Add(ReadAsync("other"));
        await asked.Reader.ReadAllAsync(Stop).FirstAsync(static peer => peer == "other", Stop);
        answer.SetResult(new());
        await Task.WhenAll(reads);

        Task ReadAsync(string peer)
        {
            var http = new DefaultHttpContext { Connection = { Id = peer } };
            return room.ServeAsync(http, async _ =>
            {
                places = CallBudget.Current!.Reads;
                await (
                    isSaved
                        ? upstream.ReadAsync("Read", new ViewId(), ViewId.Parser, Ask, new TestCallContext(peer))
                        : upstream.PassInTurnAsync(Ask, new TestCallContext(peer))
                );
            });

            AsyncUnaryCall<ViewId> Ask(CallOptions options)
            {
                asked.Writer.TryWrite(peer);
                return new(answer.Task, Task.FromResult(Metadata.Empty), () => default, () => [], () => { });
            }
        }
    }

    private async Task AnnounceAsync(int length)
    {
        var prefix = new byte[5];
        BinaryPrimitives.WriteInt32BigEndian(prefix.AsSpan(1), length);
        await _stream.Writer.WriteAsync(prefix, Stop);
    }

    private async Task SendAsync(WatchServicesResponse message)
    {
        byte[] framed = [0, 0, 0, 0, 0, .. message.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(framed.AsSpan(1), message.CalculateSize());
        await _stream.Writer.WriteAsync(framed, Stop);
    }

    /// <summary>A stream without a buffer. A waiting reader continues within the write.</summary>
    private sealed class Messages<T> : IAsyncStreamReader<T>, IServerStreamWriter<T>
        where T : class, IMessage<T>
    {
        private readonly Channel<(T, TaskCompletionSource)> _written = Channel.CreateUnbounded<(
            T,
            TaskCompletionSource
        )>(new() { AllowSynchronousContinuations = true });

        public T Current { get; private set; } = null!;

        public WriteOptions? WriteOptions { get; set; }

        public bool IsWaiting => _written.Reader.Count > 0;

        public Task WriteAsync(T message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(T message, CancellationToken cancellationToken)
        {
            var read = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _written.Writer.TryWrite((message.Clone(), read));
            return read.Task.WaitAsync(cancellationToken);
        }

        public async Task<T> NextAsync(CancellationToken stop)
        {
            var (message, read) = await _written.Reader.ReadAsync(CancellationToken.None).AsTask().WaitAsync(stop);
            read.SetResult();
            return message;
        }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            Current = await NextAsync(cancellationToken);
            return true;
        }
    }

    /// <summary>Answers only the first call.</summary>
    private sealed class Server(SharedWatchesTests test) : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            if (!test._caller.TrySetResult(CallBudget.Current))
            {
                await new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            }

            var content = new StreamContent(test._stream.Reader.AsStream(leaveOpen: true));
            content.Headers.ContentType = new("application/grpc");
            return new() { Version = HttpVersion.Version20, Content = content };
        }
    }
}
