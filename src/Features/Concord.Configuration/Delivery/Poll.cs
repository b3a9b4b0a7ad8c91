namespace Concord.Configuration.Delivery;

/// <summary>One long poll. It has all that is known of its client, because the next may reach another member.</summary>
/// <param name="Wait">Zero answers at once. It may be infinite.</param>
public sealed record Poll(ResumePoint Known, TimeSpan Wait)
{
    /// <summary>How long the instance stays connected after the answer, while it applies it and polls again.</summary>
    public TimeSpan Linger { get; init; } = TimeSpan.FromSeconds(10);

    public InstanceReport? Report { get; init; }

    /// <summary>Changes do not end it. It only keeps an instance listed whose adapter follows the feed.</summary>
    public bool IsLasting { get; init; }

    /// <summary>
    /// Runs only if the poll has to wait, and gets the task that completes with its end. The poll ends when it returns.
    /// </summary>
    public Func<Task, CancellationToken, Task>? WhileWaiting { get; init; }

    /// <summary>True if the poller has rejected its newest settings before this retry, and knows retries.</summary>
    public bool RetriesFor(long retry) => Report?.Rejected?.IsOutdatedBy(retry) == true;
}

/// <param name="Question">Set only if the poller has the present settings already.</param>
public sealed record PollResult(WatchEvent.Full Present, WatchEvent.Question? Question);

/// <summary>The whole state of an instance, so repeating it is harmless.</summary>
/// <param name="Applied">The settings that it uses.</param>
/// <param name="Rejected">Set if it has rejected the newest settings that it got.</param>
public sealed record InstanceReport(ApplyReport? Applied, ApplyReport? Rejected, KeyReport? Keys = null);
