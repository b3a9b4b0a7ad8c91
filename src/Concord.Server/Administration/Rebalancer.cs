using Concord.Api;
using Concord.Registry.Expiry;
using Concord.Settings;
using Concord.Store;
using Google.Protobuf;

namespace Concord.Server.Administration;

/// <summary>
/// Spreads clients over the voters again after one has returned (design 0041). Streams stay where they are, so the
/// member that restarted last would otherwise have none.
/// </summary>
internal sealed partial class Rebalancer(
    IStore store,
    ICluster cluster,
    MovableStreams streams,
    LeaseGrace grace,
    ServerOptions options,
    ILogger<Rebalancer> logger
) : BackgroundService
{
    /// <summary>Field 20 of the answer between members, a varint.</summary>
    private const uint CountTag = 20 << 3;

    private const int SecondsPerRound = 5;

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(SecondsPerRound);

    /// <summary>Adds the number of this member's streams to its answer for the others.</summary>
    public ReadOnlyMemory<byte> AddCount(ReadOnlyMemory<byte> answer)
    {
        var count = streams.Count;
        var field = new byte[CodedOutputStream.ComputeUInt32Size(CountTag) + CodedOutputStream.ComputeInt32Size(count)];
        using var output = new CodedOutputStream(field);
        output.WriteTag(CountTag);
        output.WriteInt32(count);
        return (byte[])[.. field, .. answer.Span];
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var (epoch, plan) = (0L, default(RebalancePlan));
        var runner = new StoreFollower(store, store.Time, error => LogFailed(logger, error));
        return options.RebalanceRate > 0 ? runner.TickAsync(Round, StepAsync, stoppingToken) : Task.CompletedTask;

        async Task StepAsync(CancellationToken stopping)
        {
            if (epoch != cluster.PeerConnects)
            {
                // The member gets a round to catch up. During a rolling restart, the next one may stop meanwhile.
                (epoch, plan) = (cluster.PeerConnects, new());
            }
            else if (plan is not null && store.Status.HasLeader && !grace.IsOverloaded)
            {
                plan = await TryRoundAsync(plan, stopping) ? plan : null;
            }
        }
    }

    /// <summary>False if there is nothing more to do.</summary>
    private async Task<bool> TryRoundAsync(RebalancePlan plan, CancellationToken stopping)
    {
        if (streams.Count == 0 || store.Status.IsLearner)
        {
            return false;
        }

        if (await AskVotersAsync(stopping) is not { } others)
        {
            return true;
        }

        if (plan.Next(streams.Count, others) is not { } surplus)
        {
            return false;
        }

        // The last second is left for the clients to arrive before the members count again.
        var moved = 0;
        for (var second = 1; second < SecondsPerRound && surplus > 0; second++)
        {
            var due = Math.Min(surplus * second / (SecondsPerRound - 1), options.RebalanceRate * second);
            moved += streams.Move(due - moved);
            await Task.Delay(TimeSpan.FromSeconds(1), store.Time, stopping);
        }

        if (moved > 0)
        {
            LogMoved(logger, moved);
        }

        return true;
    }

    /// <summary>The streams of the other running voters. Null if one of them is too busy to answer.</summary>
    private async Task<List<int>?> AskVotersAsync(CancellationToken stopping)
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        timeLimit.CancelAfter(Round / 2);
        var voters = cluster
            .Members.Where(one => !one.IsLearner && cluster.IsConnected(one.Id))
            .Select(static one => one.Name)
            .ToHashSet();
        var answers = (await cluster.AskOthersAsync("", timeLimit.Token))
            .Where(one => voters.Contains(one.Member))
            .ToList();
        return answers.Exists(static one => one.Told is null)
            ? null
            : [.. answers.Select(static one => CountIn(one.Told!.Value)).OfType<int>()];
    }

    private static int? CountIn(ReadOnlyMemory<byte> answer)
    {
        using var input = UnsafeByteOperations.UnsafeWrap(answer).CreateCodedInput();
        for (uint tag; (tag = input.ReadTag()) != 0; input.SkipLastField())
        {
            if (tag == CountTag)
            {
                return input.ReadInt32();
            }
        }

        return null;
    }

    [LoggerMessage(9102, LogLevel.Information, "Asked {Count} streams to reconnect, because other members have fewer")]
    private static partial void LogMoved(ILogger logger, int count);

    [LoggerMessage(9103, LogLevel.Error, "Clients could not be spread over the members; trying again")]
    private static partial void LogFailed(ILogger logger, Exception error);
}
