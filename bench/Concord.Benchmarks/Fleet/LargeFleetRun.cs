using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using Concord.Benchmarks.Commands;
using Concord.Benchmarks.Http2;
using Concord.Benchmarks.Load;
using Concord.Protocol.V1;
using Google.Protobuf;

namespace Concord.Benchmarks.Fleet;

/// <summary>
/// Starts a fleet whose instances share connections, rolls a release out, and kills the leader meanwhile.
/// </summary>
internal sealed class LargeFleetRun(DnsEndPoint[] members, FleetServer[] servers, TimeSpan limit)
{
    /// <summary>Hosts boot as fast as the cluster takes them, with this many instances in progress.</summary>
    private const int StartingMax = 5_000;

    private readonly ConcurrentDictionary<string, int> _events = [];
    private readonly List<HostedInstance> _fleet = [];
    private readonly List<Task> _running = [];
    private readonly List<int> _alive = [.. Enumerable.Range(0, members.Length)];
    private string _progress = "";

    /// <returns>False if an instance was removed, or got wrong settings.</returns>
    public async Task<bool> RunAsync(int instances, int perHost, CancellationToken cancellation)
    {
        await new ConcordInstance(new(members, null)).PublishAsync(FleetSettings.First, cancellation);
        await StepAsync("start", () => Task.FromResult(StartMore(instances, perHost, cancellation)), cancellation);
        await WaitAsync("idle", HostedInstance.TtlSeconds * 2 / 3, cancellation);

        var (application, environment) = (ConcordInstance.View.Application, ConcordInstance.View.Environment);
        var edit = new EditDraftRequest
        {
            Id = new() { Application = application, Environment = environment },
            Set = { [FleetSettings.Counter] = "1" },
            Author = "bench",
        };
        await CallAsync("Configs/EditDraft", edit, Draft.Parser);
        var start = new StartRolloutRequest
        {
            Publish = new()
            {
                Author = "bench",
                Targets =
                {
                    new Target { Application = application, Environment = environment },
                },
            },
            Plan = new() { Strategy = "quick" },
        };
        var release = (await CallAsync("Rollouts/StartRollout", start, PublishResponse.Parser)).Release;
        await StepAsync(
            "the first canaries have reported",
            async () => await StatusAsync(release) is { BakedMs: > 0 } or { Passed: > 0 },
            cancellation
        );

        var leader = int.Parse(await FleetServer.ShellAsync("leader", cancellation), CultureInfo.InvariantCulture);
        _alive.Remove(leader);
        await servers[leader].StopAsync("KILL", cancellation);
        await StepAsync(
            "all are back after the leader is killed",
            () => Task.FromResult(Up() == instances),
            cancellation
        );
        await StepAsync(
            "the rollout is completed",
            async () =>
                (await StatusAsync(release)).EndedUnixMs > 0 && _fleet.TrueForAll(one => one.Release == release),
            cancellation
        );

        // The leases of the dead member would end within this time.
        await WaitAsync("idle with two members", HostedInstance.TtlSeconds, cancellation);
        var (removed, wrong) = (
            _events.GetValueOrDefault(HostedInstance.Removed),
            _events.GetValueOrDefault(HostedInstance.Wrong)
        );
        var passing = (await FleetServer.ShellAsync($"passing {_alive[0]}", cancellation)).Trim();
        Console.WriteLine(
            $"\nPassing at the end: {passing}. Removed: {removed}. "
                + $"Expired: {_events.GetValueOrDefault("refused: expired")}. Wrong or early settings: {wrong}."
        );
        return removed + wrong == 0 && passing == $"{instances}";
    }

    private int Up() => _fleet.Count(static one => one.IsUp);

    private bool StartMore(int instances, int perHost, CancellationToken cancellation)
    {
        var up = Up();
        foreach (
            var indexes in Enumerable
                .Range(0, instances)
                .Skip(_fleet.Count)
                .Chunk(perHost)
                .TakeWhile(_ => _fleet.Count - up < StartingMax)
        )
        {
            var host = new SharedHost(members, indexes[0] / perHost);
            _fleet.AddRange(indexes.Select(index => new HostedInstance(host, index, _events)));
            _running.AddRange(_fleet[indexes[0]..].Select(one => one.RunAsync(cancellation)));
        }

        return up == instances;
    }

    private async Task<RolloutStatus> StatusAsync(long release)
    {
        var withRelease = _fleet.Count(one => one.Release == release);
        var status = await CallAsync(
            "Rollouts/GetRollout",
            new GetRolloutRequest { Release = release },
            RolloutStatus.Parser
        );
        if (status.EndedUnixMs == 0 && withRelease > (status.Steps.LastOrDefault()?.Canaries ?? 0))
        {
            _events.TryAdd(HostedInstance.Wrong, 1);
        }

        _progress = $"{withRelease:n0} with the release, {status.Passed} steps passed. {status.Reason}";
        return status.State is RolloutStatus.Types.State.Running or RolloutStatus.Types.State.Completed
            ? status
            : throw new BadAnswerException($"the rollout has stopped: {status.Reason}");
    }

    private Task WaitAsync(string name, int seconds, CancellationToken cancellation)
    {
        var clock = Stopwatch.StartNew();
        return StepAsync(name, () => Task.FromResult(clock.Elapsed.TotalSeconds >= seconds), cancellation);
    }

    /// <summary>Prints a row with the time, and with the processor time and the memory of the members.</summary>
    private async Task StepAsync(string name, Func<Task<bool>> isDone, CancellationToken cancellation)
    {
        var (clock, before, progressAt) = (Stopwatch.StartNew(), ProcessorSeconds(), 0);
        do
        {
            await Task.Delay(500, cancellation);
            if (clock.Elapsed.TotalSeconds >= progressAt + 10)
            {
                await (_running.Find(static task => task.IsFaulted) ?? Task.CompletedTask);
                Output.Progress(
                    $"{progressAt += 10} s: {Up():n0} up. {_progress} {_events.Values.Sum():n0} stream errors"
                );
            }

            if (clock.Elapsed > limit)
            {
                throw new TimeoutException($"not within {limit.TotalSeconds} s: {name}");
            }
        } while (!await isDone());

        var (seconds, mebibytes) = (clock.Elapsed.TotalSeconds, _alive.Max(at => servers[at].Usage.ResidentMebibytes));
        Console.WriteLine(
            $"| {name} | {seconds:f0} s | {(ProcessorSeconds() - before) / seconds:f2} | {mebibytes / 1024:f1} GiB |"
        );

        double ProcessorSeconds() => _alive.Sum(at => servers[at].Usage.Processor.TotalSeconds);
    }

    private async Task<T> CallAsync<T>(string method, IMessage request, MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        await using var connection = await Http2Connection.ConnectAsync(members[_alive[0]], isOneOfMany: true, default);
        return await new UnaryCall<T>(connection, $"/concord.v1.{method}", parser).CallAsync(request);
    }
}
