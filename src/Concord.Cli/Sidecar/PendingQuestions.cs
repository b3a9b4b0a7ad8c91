using System.Threading.Channels;
using Concord.Client;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Sidecar;

/// <summary>
/// The questions of the servers about unpublished settings. The loop of the command answers them between deliveries.
/// </summary>
internal sealed class PendingQuestions
{
    /// <summary>Each holds whole settings, and a slow check cannot answer more in time.</summary>
    private const int WaitingMax = 8;

    /// <summary>The servers wait this long for an answer.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(2);

    private readonly Channel<(ConfigQuestion Question, long Arrived)> _waiting = Channel.CreateBounded<(
        ConfigQuestion,
        long
    )>(new BoundedChannelOptions(WaitingMax) { FullMode = BoundedChannelFullMode.DropOldest });
    private readonly SettingsDelivery _delivery;
    private readonly Deliver _validate;
    private readonly TimeProvider _time;

    /// <param name="validate">Fails as the delivery would, but changes nothing. False if it cannot tell.</param>
    public PendingQuestions(SettingsDelivery delivery, Deliver validate, TimeProvider time)
    {
        (_delivery, _validate, _time) = (delivery, validate, time);
        delivery.Subscription.Feed.Asked += question =>
        {
            _waiting.Writer.TryWrite((question, time.GetTimestamp()));
            delivery.Wake();
        };
    }

    /// <summary>The oldest question for which the servers still wait, or null.</summary>
    public ConfigQuestion? Take()
    {
        while (_waiting.Reader.TryRead(out var next))
        {
            if (_time.GetElapsedTime(next.Arrived) < AgeMax)
            {
                return next.Question;
            }
        }

        return null;
    }

    /// <summary>A release does not wait for a question: it ends the check.</summary>
    public async Task AnswerAsync(ConfigQuestion question, CancellationToken stop)
    {
        using var asking = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var validating = _delivery.TryAsync(_validate, question.Settings, asking.Token);
        while (!validating.IsCompleted && _delivery.Subscription.Pending is null && !stop.IsCancellationRequested)
        {
            await Task.WhenAny(validating, _delivery.WaitAsync(asking.Token));
        }

        await asking.CancelAsync();
        ConfigVerdict? verdict;
        try
        {
            verdict = await validating switch
            {
                (_, { } fault) => ConfigVerdict.Rejected(fault),
                (IsTried: true, _) => ConfigVerdict.Accepted,
                _ => null,
            };
        }
        catch (Exception error) when (error is OperationCanceledException or ConcordException { IsTransient: true })
        {
            stop.ThrowIfCancellationRequested();
            verdict = null;
        }

        _delivery.Subscription.Feed.Answer(question, verdict);
    }
}
