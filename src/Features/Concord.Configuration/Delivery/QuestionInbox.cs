using Concord.Configuration.Releases.Questions;

namespace Concord.Configuration.Delivery;

/// <summary>A question at one member, from its notice until it expires.</summary>
internal sealed class OpenQuestion(string id, QuestionsNotice notice, QuestionInbox inbox)
{
    public string Id => id;

    public QuestionsNotice Notice => notice;

    public QuestionInbox Inbox => inbox;

    /// <summary>Null until its view is resolved. Only a member that has the subscriber does that.</summary>
    public WatchEvent.Question? Event { get; set; }

    public bool IsSent { get; set; }
}

/// <summary>
/// The unanswered questions for one subscriber. They outlast its connection, because a poller has none between two
/// polls. Thread-safe.
/// </summary>
/// <param name="wake">Makes the connection of a subscription look for something to send.</param>
internal sealed class QuestionInbox(TimeProvider time, Action<ViewSubscription> wake)
{
    /// <summary>Previews cost their caller little, and each costs the instance a validation.</summary>
    private static readonly TimeSpan PreviewInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How often a preview that has to wait is considered again.</summary>
    private static readonly TimeSpan WaitStep = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private readonly List<OpenQuestion> _open = [];
    private readonly HashSet<ViewSubscription> _waiting = [];
    private long? _lastPreview;

    /// <summary>The questions that have not expired, also the answered ones. The owner's lock guards it.</summary>
    public int Unexpired { get; set; }

    public void Add(OpenQuestion question)
    {
        lock (_lock)
        {
            _open.Add(question);
        }
    }

    public void Remove(OpenQuestion question)
    {
        lock (_lock)
        {
            _open.Remove(question);
        }
    }

    public List<OpenQuestion> Unsent()
    {
        lock (_lock)
        {
            return _open.FindAll(static one => !one.IsSent);
        }
    }

    /// <summary>Gives the next question to the writer of a connection. Those of releases come first.</summary>
    public WatchEvent.Question? Take(ViewSubscription subscription)
    {
        lock (_lock)
        {
            var next = _open
                .Where(static one => one is { IsSent: false, Event: not null })
                .MinBy(static one => one.Notice.IsPreview);
            if (next is { Notice.IsPreview: true })
            {
                // Previews must not queue up in a slow validator, where they would delay real changes.
                if (
                    _open.Exists(static one => one.IsSent)
                    || (_lastPreview is { } last && time.GetElapsedTime(last) < PreviewInterval)
                )
                {
                    _ = WakeLaterAsync(subscription);
                    return null;
                }

                _lastPreview = time.GetTimestamp();
            }

            next?.IsSent = true;
            return next?.Event;
        }
    }

    /// <summary>The caller holds the lock.</summary>
    private async Task WakeLaterAsync(ViewSubscription subscription)
    {
        if (_waiting.Add(subscription))
        {
            await Task.Delay(WaitStep, time);
            lock (_lock)
            {
                _waiting.Remove(subscription);
            }

            wake(subscription);
        }
    }
}
