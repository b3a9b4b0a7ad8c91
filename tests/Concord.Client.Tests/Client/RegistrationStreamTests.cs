using System.Collections.Concurrent;
using Concord.Client;
using Concord.Client.Registry;
using Concord.Protocol.V1;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using InstanceState = Concord.Client.Registry.InstanceState;

namespace Concord.Tests.Client;

/// <summary>What an instance reports about itself, and which answers it may believe.</summary>
public sealed class RegistrationStreamTests
{
    private readonly FakeTimeProvider _time = new();

    /// <summary>
    /// The client reports a second state while the answer to the first one is on its way. That answer is only for the
    /// first.
    /// </summary>
    [Fact]
    public async Task An_answer_applies_to_the_earlier_request_and_not_to_a_later_one()
    {
        var reports = new List<string>();
        await using var stream = Stream(request =>
            request switch
            {
                { Put: not null } => [new() { Registered = new() { Generation = 7 } }],
                { Report: { Reason: "first" } report } => Later(report),
                { Report: { } report } => Refused(report),
                _ => reports is ["first"] ? [new() { Taken = new() }] : [new() { Heartbeat = new() }],
            }
        );
        await stream.Registered.WaitAsync(Wait.Bound, TestContext.Current.CancellationToken);
        var first = stream.SetStateAsync(InstanceState.Warning, "first");
        await Wait.UntilAsync(() => reports.Count == 1, "the first state is said");
        var second = stream.SetStateAsync(InstanceState.Warning, "second");

        _time.Advance(TimeSpan.FromSeconds(4));

        await first.WaitAsync(Wait.Bound, TestContext.Current.CancellationToken);
        var refusal = await Assert.ThrowsAsync<ConcordServerException>(() =>
            second.WaitAsync(Wait.Bound, TestContext.Current.CancellationToken)
        );
        Assert.Equal("too_large", refusal.Code);
        Assert.Equal(["first", "second"], reports);

        IEnumerable<RegisterResponse> Later(RegisterRequest.Types.Report report)
        {
            reports.Add(report.Reason);
            return [];
        }

        IEnumerable<RegisterResponse> Refused(RegisterRequest.Types.Report report)
        {
            reports.Add(report.Reason);
            return
            [
                new()
                {
                    Refused = new() { Code = "too_large", Message = "The reason is too long." },
                },
            ];
        }
    }

    [Fact]
    public async Task Each_stream_has_the_same_nonce_and_a_higher_attempt()
    {
        var puts = new ConcurrentQueue<RegisterRequest.Types.Put>();
        await using var stream = Stream(request =>
        {
            if (request.Put is { } put)
            {
                puts.Enqueue(put);
            }

            return [new() { Refused = new() { Code = "stopped" } }];
        });

        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(10));
                return puts.Count >= 2;
            },
            "it tries again"
        );

        Assert.NotEqual(0, Assert.Single(puts.Select(static put => put.Nonce).Distinct()));
        Assert.InRange(puts.First().Attempt, 1, puts.Last().Attempt - 1);
    }

    [Fact]
    public async Task A_temporary_server_error_does_not_end_the_registration()
    {
        var puts = 0;
        await using var stream = Stream(request =>
            request switch
            {
                { Put: not null } when ++puts < 3 =>
                [
                    new()
                    {
                        Refused = new() { Code = "too_many_requests", Message = "Busy." },
                    },
                ],
                { Put: not null } => [new() { Registered = new() { Generation = 7 } }],
                _ => [new() { Heartbeat = new() }],
            }
        );

        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(100));
                return stream.Registered.IsCompleted;
            },
            "it is registered"
        );

        Assert.Equal((3, 7), (puts, stream.Generation));
    }

    /// <summary>
    /// A server was started with the wrong directory, and a minute later with the right one. There the instance has a
    /// newer generation than the one that it got from the empty store.
    /// </summary>
    [Fact]
    public async Task An_instance_continues_its_former_registration_when_its_store_is_back()
    {
        var (puts, isLost) = (new ConcurrentQueue<long>(), false);
        await using var stream = Stream(request =>
            request switch
            {
                { Put.Generation: var generation } => Answer(generation),
                _ when isLost => Refused("stopped", () => isLost = false),
                _ => [new() { Heartbeat = new() }],
            }
        );

        await UntilPutAsync(1);
        isLost = true;
        await UntilPutAsync(3);
        isLost = true;
        await UntilPutAsync(5);

        Assert.Equal([0, 10, 0, 3, 10], puts);
        await Wait.UntilAsync(() => stream.IsConnected, "it is registered");
        Assert.Equal(10, stream.Generation);

        IEnumerable<RegisterResponse> Answer(long generation)
        {
            puts.Enqueue(generation);
            return puts.Count switch
            {
                1 or 5 => [new() { Registered = new() { Generation = 10 } }],
                2 => Refused("unknown_instance"),
                3 => [new() { Registered = new() { Generation = 3 } }],
                _ => Refused("superseded"),
            };
        }

        Task UntilPutAsync(int count) =>
            Wait.UntilAsync(
                () =>
                {
                    _time.Advance(TimeSpan.FromMilliseconds(200));
                    return puts.Count >= count && stream.IsConnected;
                },
                $"it has registered {count} times"
            );
    }

    [Fact]
    public async Task A_replaced_instance_stops_after_all_its_generations_were_refused()
    {
        var puts = new ConcurrentQueue<long>();
        await using var stream = Stream(request =>
        {
            puts.Enqueue(request.Put?.Generation ?? -1);
            return puts.Count switch
            {
                1 => [new() { Registered = new() { Generation = 10 } }],
                2 => Refused("stopped"),
                _ => Refused("superseded"),
            };
        });

        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromMilliseconds(200));
                return stream.Completion.IsCompleted;
            },
            "it has ended"
        );

        Assert.Equal([0, -1, 10], puts);
        Assert.Equal("superseded", (await Assert.ThrowsAsync<ConcordServerException>(() => stream.Completion)).Code);
    }

    private static IEnumerable<RegisterResponse> Refused(string code, Action? then = null)
    {
        then?.Invoke();
        return
        [
            new()
            {
                Refused = new() { Code = code, Message = "No." },
            },
        ];
    }

    /// <summary>
    /// When the servers are back after a long outage, the instance has only its time to live to reconnect.
    /// </summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_instance_tries_to_reconnect_several_times_within_its_time_to_live(bool logThrows)
    {
        var waits = new ConcurrentQueue<TimeSpan>();
        var timeToLive = TimeSpan.FromSeconds(3);
        var options = TestClients.Options(new Uri("http://10.0.0.1:2379")) with
        {
            TimeProvider = _time,
            BackoffMin = TimeSpan.FromMilliseconds(200),
            BackoffMax = TimeSpan.FromSeconds(10),
            LoggerFactory = new WaitLog(waits, logThrows),
        };
        var invoker = MemoryEndpoint.Invoker(options, _ => [
                new RegisterResponse
                {
                    Refused = new() { Code = "stopped", Message = "The server is stopping." },
                },
            ]);
        await using var stream = new RegistrationStream(
            invoker,
            options,
            new()
            {
                Service = "orders",
                Id = "a",
                Endpoints = [new("http", "10.0.0.7", 80)],
            },
            timeToLive
        );

        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return waits.Count >= 50;
            },
            "it has tried fifty times"
        );

        Assert.All(waits, wait => Assert.InRange(wait, TimeSpan.Zero, timeToLive / 3));
    }

    [Theory]
    [InlineData("2000", 2000, 3000)]
    [InlineData("600000", 6666, 10_000)]
    [InlineData("-1", 0, 1000)]
    [InlineData("soon", 0, 1000)]
    public async Task A_refused_stream_waits_as_long_as_the_server_asks_with_jitter(string hint, int msMin, int msMax)
    {
        var waits = new ConcurrentQueue<TimeSpan>();
        var options = TestClients.Options(new Uri("http://10.0.0.1:2379")) with
        {
            TimeProvider = _time,
            BackoffMin = TimeSpan.FromMilliseconds(1),
            BackoffMax = TimeSpan.FromSeconds(10),
            CallTimeout = TimeSpan.FromDays(1),
            LoggerFactory = new WaitLog(waits, throws: false),
        };
        var refusal = new Grpc.Core.RpcException(
            new(Grpc.Core.StatusCode.ResourceExhausted, "Busy."),
            new Grpc.Core.Metadata { { "grpc-retry-pushback-ms", hint } }
        );
        var invoker = MemoryEndpoint.Invoker(options, _ => [refusal]);
        await using var stream = new RegistrationStream(
            invoker,
            options,
            new() { Service = "orders", Id = "a" },
            TimeSpan.FromMinutes(1)
        );

        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(5));
                return waits.Count >= 5;
            },
            "it has tried five times"
        );

        Assert.All(waits.Take(5), wait => Assert.InRange(wait.TotalMilliseconds, msMin, msMax));
        Assert.True(waits.Distinct().Count() > 1);
    }

    private RegistrationStream Stream(Func<RegisterRequest, IEnumerable<RegisterResponse>> answer)
    {
        var options = TestClients.Options(new Uri("http://10.0.0.1:2379")) with { TimeProvider = _time };
        var invoker = MemoryEndpoint.Invoker(options, request => answer((RegisterRequest)request));
        return new(
            invoker,
            options,
            new()
            {
                Service = "orders",
                Id = "a",
                Endpoints = [new("http", "10.0.0.7", 80)],
            },
            TimeSpan.FromSeconds(10)
        );
    }

    /// <summary>Records how long a lost stream waits before it tries again.</summary>
    private sealed class WaitLog(ConcurrentQueue<TimeSpan> waits, bool throws) : ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) { }

        public void Dispose() { }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (
                state is IEnumerable<KeyValuePair<string, object?>> values
                && values.FirstOrDefault(one => one.Key == "Wait").Value is TimeSpan wait
            )
            {
                waits.Enqueue(wait);
            }

            if (throws)
            {
                throw new IOException("The disk of the log is full.");
            }
        }
    }
}
