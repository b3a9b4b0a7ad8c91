using System.Diagnostics;
using System.Net;
using Concord.Benchmarks.Http2;
using Concord.Benchmarks.Measure;
using Concord.Protocol.V1;
using Google.Protobuf;
using Outcome = Concord.Protocol.V1.WatchConfigRequest.Types.Outcome;

namespace Concord.Benchmarks.Load;

/// <summary>
/// A registered fleet, spread over the members, with half of it in a rollout. Compares the processor time of the
/// members while the step bakes with that after the abort.
/// </summary>
internal sealed class RolloutCost(DnsEndPoint[] members, int[] processes, int instances)
{
    private const string Application = "bench";
    private const int StreamsPerConnection = 50;

    /// <summary>The garbage collector and the compiler are busy for some seconds after a burst.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(8);

    private readonly List<Http2Connection> _connections = [];
    private int _configured;
    private int _staged;
    private volatile Action? _reject;

    public async Task RunAsync(TimeSpan window, TextWriter output, CancellationToken cancellation)
    {
        var batches = Enumerable.Range(0, instances).Chunk(StreamsPerConnection).ToList();
        for (var i = 0; i < batches.Count; i++)
        {
            _connections.Add(
                await Http2Connection.ConnectAsync(members[i % members.Length], isOneOfMany: true, cancellation)
            );
        }

        await CallAsync("Configs/Publish", await DraftAsync("old"), PublishResponse.Parser);
        await Task.WhenAll(_connections.Zip(batches, StartAsync));
        await UntilAsync(() => Volatile.Read(ref _configured) == instances, cancellation);
        await Task.Delay(TimeSpan.FromSeconds(1), cancellation);

        var start = new StartRolloutRequest
        {
            Publish = await DraftAsync("new"),
            Plan = new() { Steps = { "50" } },
        };
        var release = (await CallAsync("Rollouts/StartRollout", start, PublishResponse.Parser)).Release;
        var step = await UntilAsync(() => Volatile.Read(ref _staged) >= instances / 2, cancellation);
        var baking = await PercentAsync(window, cancellation);
        var status = await CallAsync(
            "Rollouts/GetRollout",
            new GetRolloutRequest { Release = release },
            RolloutStatus.Parser
        );
        if (status is not { State: RolloutStatus.Types.State.Running, Gates.Count: 4, Reason: "" })
        {
            throw new BadAnswerException($"the rollout does not bake with four gates: {status.Reason}");
        }

        _reject!();
        var abort = await UntilAsync(() => Volatile.Read(ref _staged) == 0, cancellation);
        var idle = await PercentAsync(window, cancellation);
        await output.WriteLineAsync(
            $"""
            | {instances} instances on {members.Length} members | |
            |---|---|
            | from the start until half of them have the release | {step.TotalMilliseconds:f0} ms |
            | from one rejection until all of these are back | {abort.TotalMilliseconds:f0} ms |
            | all members without a rollout | {idle:f2} % of a core |
            | all members while a step bakes | {baking:f2} % of a core |
            """
        );
        await Task.WhenAll(_connections.Select(static one => one.DisposeAsync().AsTask()));
    }

    private async Task StartAsync(Http2Connection connection, int[] batch)
    {
        var register = new UnaryCall<RegisterInstanceResponse>(
            connection,
            "/concord.v1.Registry/RegisterInstance",
            RegisterInstanceResponse.Parser
        );
        foreach (var host in batch.Select(static index => $"host-{index}"))
        {
            await register.CallAsync(
                new RegisterInstanceRequest
                {
                    Instance = RegistrySession.Instance(Application, host),
                    TtlSeconds = 3600,
                }
            );
            Subscribe(connection, host);
        }
    }

    private void Subscribe(Http2Connection connection, string host)
    {
        StreamCall stream = null!;
        stream = new(connection, "/concord.v1.Configs/Watch", Take);
        var view = new ViewId { Application = Application, Environment = "prod" };
        stream.Start(
            new WatchConfigRequest
            {
                Subscribe = new()
                {
                    View = view,
                    Instance = new() { Id = host, Host = host },
                },
            }
        );

        void Take(ReadOnlySpan<byte> message)
        {
            var response = WatchConfigResponse.Parser.ParseFrom(message);
            if (response.Full is null && response.Delta is null)
            {
                return;
            }

            var (version, release, isStaged) = response.Full is { } full
                ? (full.Version, full.Release, full.Staged)
                : (response.Delta.Version, response.Delta.Release, response.Delta.Staged);
            Report(Outcome.Applied);
            _reject = () => Report(Outcome.Rejected);
            _ = release == 1 ? Interlocked.Increment(ref _configured) : Interlocked.Add(ref _staged, isStaged ? 1 : -1);

            void Report(Outcome outcome) =>
                stream.Send(
                    new WatchConfigRequest
                    {
                        Report = new()
                        {
                            Version = version,
                            Release = release,
                            Outcome = outcome,
                        },
                    }
                );
        }
    }

    private async Task<PublishRequest> DraftAsync(string mode)
    {
        var id = new ConfigurationId { Application = Application, Environment = "prod" };
        await CallAsync("Configs/EditDraft", new EditDraftRequest { Id = id, Set = { ["mode"] = mode } }, Draft.Parser);
        return new()
        {
            Targets =
            {
                new Target { Application = id.Application, Environment = id.Environment },
            },
        };
    }

    private async Task<T> CallAsync<T>(string method, IMessage request, MessageParser<T> parser)
        where T : class, IMessage<T> =>
        await new UnaryCall<T>(_connections[0], $"/concord.v1.{method}", parser).CallAsync(request);

    private async Task<double> PercentAsync(TimeSpan window, CancellationToken cancellation)
    {
        await Task.Delay(Settling, cancellation);
        var before = Used();
        await Task.Delay(window, cancellation);
        return 100 * (Used() - before) / window.TotalSeconds;

        double Used() => processes.Sum(static process => ProcessUsage.Of(process).Processor.TotalSeconds);
    }

    private static async Task<TimeSpan> UntilAsync(Func<bool> holds, CancellationToken cancellation)
    {
        var watch = Stopwatch.StartNew();
        while (!holds())
        {
            await (
                watch.Elapsed < TimeSpan.FromMinutes(1)
                    ? Task.Delay(5, cancellation)
                    : throw new BadAnswerException("the instances did not get their settings within a minute")
            );
        }

        return watch.Elapsed;
    }
}
