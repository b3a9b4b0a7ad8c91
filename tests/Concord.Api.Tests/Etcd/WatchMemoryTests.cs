using System.IO.Pipelines;
using System.Threading.Channels;
using Concord.Admission;
using Concord.Api.Etcd;
using Concord.Http.Calls;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Store;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Etcd;

/// <summary>What a watch stream keeps for a client that does not read.</summary>
public sealed class WatchMemoryTests
{
    private const int KeyBytes = 1_000_000;

    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_cancelled_watch_counts_while_the_writer_waits_with_a_later_event()
    {
        await using var server = await AuthServer.StartAsync();
        var store = server.Server.Services.GetRequiredService<EtcdStore>();
        var backlogs = server.Server.Services.GetRequiredService<WatchBacklogs>();
        var memory = new MemoryBudget(100 * KeyBytes);
        var body = new Pipe(new(pauseWriterThreshold: 1, resumeWriterThreshold: 1));
        var requests = new Requests();
        using var call = new RequestMemory(memory, "here");
        using var stream = store.Raw.Watches.OpenStream();
        using var ending = new CancellationTokenSource();
        var session = new WatchSession(store, stream, backlogs, body.Writer, call, static () => default);
        var running = session.RunAsync(requests, ending);
        requests.Add(new() { CreateRequest = new() { Key = ByteString.CopyFromUtf8("k") } });
        var created = await body.Reader.ReadAsync(_cancellation);

        // The writer waits for the client, so it takes all of these notices together.
        requests.Add(
            new()
            {
                CreateRequest = new() { Key = ByteString.CopyFrom(new byte[KeyBytes]), WatchId = 7 },
            }
        );
        requests.Add(new() { CancelRequest = new() { WatchId = 7 } });
        await Wait.UntilAsync(() => Waits<WatchNotice.Canceled>(stream), "the watch is cancelled");
        await store.ProposeAsync(new WriteCommand(new PutOperation("k"u8.ToArray(), new byte[100_000])), _cancellation);
        await Wait.UntilAsync(() => Waits<WatchNotice.Events>(stream), "the event waits");
        body.Reader.AdvanceTo(created.Buffer.End);
        var rest = await body.Reader.ReadAsync(_cancellation);

        // Each of the two watches counts with the longest key.
        Assert.True(memory.Used > 2 * KeyBytes);
        body.Reader.AdvanceTo(rest.Buffer.End);
        await Wait.UntilAsync(() => memory.Used < 2 * KeyBytes, "the cancelled watch no longer counts");
        await ending.CancelAsync();
        await running.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Requests_wait_while_a_few_answers_without_a_watch_are_unread(bool isProgress, bool readsList)
    {
        using var hub = new WatchHub(new KeySpace().View, TimeProvider.System, TimeSpan.FromMinutes(10));
        using var stream = hub.OpenStream();
        Action ask = isProgress ? stream.RequestProgress : () => stream.Refuse("no");
        for (var i = 0; i < 16; i++)
        {
            await stream.WaitForRoomAsync(_cancellation);
            ask();
        }

        var room = stream.WaitForRoomAsync(_cancellation);

        Assert.False(room.IsCompleted);
        if (readsList)
        {
            stream.TryRead([], 1);
        }
        else
        {
            stream.TryRead(out _);
        }

        Assert.True(room.IsCompleted);
        await room;
    }

    [Theory]
    [InlineData(128L << 20)]
    [InlineData(256L << 20)]
    [InlineData(16L << 30)]
    public void One_address_has_room_for_only_half_of_all_watches(long memoryBytes)
    {
        var memory = new MemoryBudget(ResourceLimits.CallBytes(memoryBytes));
        var half = ResourceLimits.Watches(memoryBytes) / 2 * ResourceLimits.WatchBytes;

        Assert.True(memory.TryTake("here", half));
        Assert.False(memory.TryTake("here", ResourceLimits.WatchBytes));
    }

    private static bool Waits<TNotice>(WatchStream stream)
    {
        List<WatchNotice> notices = [];
        stream.CopyWaiting(notices);
        return notices.OfType<TNotice>().Any();
    }

    private sealed class Requests : IAsyncStreamReader<WatchRequest>
    {
        private readonly Channel<WatchRequest> _all = Channel.CreateUnbounded<WatchRequest>();

        public WatchRequest Current { get; private set; } = new();

        public void Add(WatchRequest request) => _all.Writer.TryWrite(request);

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            Current = await _all.Reader.ReadAsync(cancellationToken);
            return true;
        }
    }
}
