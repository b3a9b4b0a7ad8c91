using System.Threading.Channels;
using Concord.Client;
using Concord.Client.Connection;
using Concord.Protocol.Etcd;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Client;

/// <summary>What every stream of the client does when its server ends it, fails, hangs or refuses it.</summary>
public sealed class ReconnectingStreamTests
{
    private static readonly Uri[] Servers =
    [
        new("http://10.0.0.1:2379"),
        new("http://10.0.0.2:2379"),
        new("http://10.0.0.3:2379"),
    ];

    private readonly FakeTimeProvider _time = new();

    /// <summary>The endpoints at which a stream was opened.</summary>
    private readonly List<int> _opened = [];
    private readonly List<Script> _scripts = [];
    private int _signIns;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("ended")]
    [InlineData("broken")]
    [InlineData("silent")]
    public async Task A_lost_stream_is_reported_once_and_continues_at_another_server(string how)
    {
        await using var letters = Stream();
        Assert.Equal("a", (await letters.NextAsync(Stop)).Message);
        var next = letters.NextAsync(Stop);
        Assert.False(next.IsCompleted);

        switch (how)
        {
            case "ended":
                _scripts[0].End();
                break;
            case "broken":
                _scripts[0].End(Failed(StatusCode.Unavailable));
                break;
            default:
                _time.Advance(letters.Limits.SilenceLimit);
                break;
        }

        var lost = (await next.WaitAsync(Wait.Bound, Stop)).Lost!;
        Assert.Equal((Servers[0], false, false), (lost.Endpoint, lost.HaveAllFailed, lost.IsFinal));
        Assert.InRange(lost.Wait, TimeSpan.Zero, letters.Limits.BackoffMin);
        Assert.True(_scripts[0].IsOver);

        next = letters.NextAsync(Stop);
        _time.Advance(letters.Limits.BackoffMin);
        Assert.Equal("b", (await next.WaitAsync(Wait.Bound, Stop)).Message);
        Assert.Equal([0, 1], _opened);
    }

    [Fact]
    public async Task The_server_is_not_silent_while_the_reader_is_busy()
    {
        await using var letters = Stream();
        await letters.NextAsync(Stop);

        _time.Advance(TimeSpan.FromHours(1));
        _scripts[0].Send("later");

        Assert.Equal("later", (await letters.NextAsync(Stop).WaitAsync(Wait.Bound, Stop)).Message);
    }

    /// <summary>A server may answer at once every time, but only with useless messages.</summary>
    [Fact]
    public async Task Only_a_message_that_the_reader_can_use_ends_the_count_of_failures()
    {
        await using var letters = Stream();
        for (var failures = 1; failures <= 4; failures++)
        {
            Assert.NotNull((await SoonAsync(letters.NextAsync(Stop))).Message);
            var lost = await letters.RefuseAsync(new ConcordUnavailableException("It is of no use."));
            Assert.Equal((failures, failures >= Servers.Length), (letters.Failed, lost.HaveAllFailed));
            Assert.InRange(
                lost.Wait,
                TimeSpan.Zero,
                Backoff.Bound(failures, Servers.Length, letters.Limits.BackoffMin, letters.Limits.BackoffMax)
            );
        }

        await SoonAsync(letters.NextAsync(Stop));
        _scripts[^1].Send("used");
        await letters.NextAsync(Stop);

        Assert.Equal(0, letters.Failed);
    }

    /// <summary>
    /// A wrong request is wrong at every server. So the client must not avoid a healthy server because of it.
    /// </summary>
    [Theory]
    [InlineData(StatusCode.PermissionDenied, true, 0)]
    [InlineData(StatusCode.InvalidArgument, true, 0)]
    [InlineData(StatusCode.Unimplemented, true, 1)]
    [InlineData(StatusCode.Internal, false, 1)]
    [InlineData(StatusCode.Unavailable, false, 1)]
    public async Task A_refusal_ends_the_stream_permanently_and_a_server_error_does_not(
        StatusCode status,
        bool isFinal,
        int next
    )
    {
        await using var letters = Stream();
        await letters.NextAsync(Stop);
        _scripts[0].End(new RpcException(new Status(status, "No.")));

        var lost = (await letters.NextAsync(Stop).WaitAsync(Wait.Bound, Stop)).Lost!;
        await SoonAsync(letters.NextAsync(Stop));

        Assert.Equal((isFinal, next), (lost.IsFinal, _opened[1]));
    }

    [Fact]
    public async Task A_refused_token_is_replaced_at_once_at_the_same_server_and_the_second_time_after_a_pause()
    {
        await using var letters = Stream(hasUser: true);
        await letters.NextAsync(Stop);
        for (var time = 1; time <= 2; time++)
        {
            var lost = await letters.RefuseAsync(CallErrors.TokenRefused("etcdserver: invalid auth token"));

            Assert.Equal((true, false), (lost.NeedsToken, lost.IsFinal));
            Assert.Equal(time == 1, lost.Wait == TimeSpan.Zero);
            await SoonAsync(letters.NextAsync(Stop));
            Assert.Equal((time + 1, 0), (_signIns, _opened[^1]));
        }
    }

    [Fact]
    public async Task Cancelling_the_reader_ends_the_stream_at_the_server()
    {
        using var stop = new CancellationTokenSource();
        await using var letters = Stream();
        await letters.NextAsync(stop.Token);
        var next = letters.NextAsync(stop.Token);

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next.WaitAsync(Wait.Bound, Stop));
        await letters.DisposeAsync();
        Assert.True(_scripts[0].IsOver);
        Assert.Equal([0], _opened);
    }

    private static RpcException Failed(StatusCode status) => new(new Status(status, "", new IOException("broken")));

    /// <summary>Advances the time while it waits for a message.</summary>
    private async Task<(string? Message, LostStream? Lost)> SoonAsync(Task<(string? Message, LostStream? Lost)> message)
    {
        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(10));
                return message.IsCompleted;
            },
            "there is a message"
        );
        return await message;
    }

    private Letters Stream(bool hasUser = false)
    {
        var options = TestClients.Options(Servers) with
        {
            TimeProvider = _time,
            BackoffMin = TimeSpan.FromMilliseconds(200),
            BackoffMax = TimeSpan.FromSeconds(10),
        };
        var anywhere = MemoryEndpoint.Invoker(options, _ =>
        {
            _signIns++;
            return [new AuthenticateResponse { Token = $"{_signIns}" }];
        });
        var tokens = hasUser ? new TokenSource(new("orders", "secret"), anywhere) : null;
        var invoker = new FailoverInvoker(
            new EndpointRing(options),
            _ => anywhere,
            tokens,
            pulse: null,
            options,
            NullLogger.Instance
        );
        return new(invoker, at =>
        {
            _opened.Add(at);
            var script = new Script();
            script.Send($"{(char)('a' + _scripts.Count)}");
            _scripts.Add(script);
            return script;
        });
    }

    /// <summary>A stream whose first message is a letter: 'a' on the first connection, 'b' on the second.</summary>
    private sealed class Letters(FailoverInvoker invoker, Func<int, Script> open) : ReconnectingStream<string>(invoker)
    {
        public int Failed => Failures;

        public ConcordClientOptions Limits => Options;

        public Task<(string? Message, LostStream? Lost)> NextAsync(CancellationToken stop) => ReadAsync(stop);

        public Task<LostStream> RefuseAsync(ConcordException reason) => LeaveAsync(reason, CancellationToken.None);

        protected override OpenStream Open(StreamAttempt visit, CancellationTokenSource end, CancellationToken stop)
        {
            var script = open(visit.At);
            return new(script, script, Task.CompletedTask);
        }
    }

    /// <summary>What a server sends on one stream.</summary>
    private sealed class Script : IAsyncStreamReader<string>, IDisposable
    {
        private readonly Channel<string> _messages = Channel.CreateUnbounded<string>();

        public string Current { get; private set; } = "";

        /// <summary>The client has ended the stream.</summary>
        public bool IsOver { get; private set; }

        public void Send(string message) => _messages.Writer.TryWrite(message);

        public void End(Exception? error = null) => _messages.Writer.TryComplete(error);

        public void Dispose() => IsOver = true;

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            if (!await _messages.Reader.WaitToReadAsync(cancellationToken))
            {
                return false;
            }

            Current = await _messages.Reader.ReadAsync(cancellationToken);
            return true;
        }
    }
}
