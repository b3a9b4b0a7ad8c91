using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>The connection of one long poll. Its first event is the present view, and its second one ends it.</summary>
/// <param name="isLasting">See <see cref="Poll.IsLasting"/>.</param>
internal sealed class PollConnection(bool hearsRetries = false, bool isLasting = false) : WatchConnection
{
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private WatchEvent.Full? _newest;
    private WatchEvent.Question? _question;
    private volatile bool _isWaiting;
    private volatile bool _hasEnded;

    public override string Protocol => "http";

    public override bool HearsRetries => hearsRetries;

    public override bool CarriesQuestions => _isWaiting && !_hasEnded;

    /// <summary>Completes with the first event.</summary>
    public Task Answered => _answered.Task;

    /// <inheritdoc cref="InstanceStatus.PolledUntilUnixMs"/>
    /// <remarks>It is in the past until the poll's report is taken, so that a census uses the previous poll.</remarks>
    public long UntilUnixMs
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = 1;

    /// <summary>Its client has the present settings, so the answer has room for a question.</summary>
    public void BeginWaiting() => _isWaiting = true;

    public void End()
    {
        _hasEnded = true;
        Close();
    }

    /// <summary>Null if the hub has closed the connection. A poll that lingers must not keep an old view.</summary>
    public PollResult? TakeAnswer() =>
        (Interlocked.Exchange(ref _newest, null), Interlocked.Exchange(ref _question, null)) is ({ } last, var question)
        && _hasEnded
            ? new(last, question)
            : null;

    protected override ValueTask WriteAsync(int subscription, WatchEvent next)
    {
        if (next is WatchEvent.Refusal refusal)
        {
            throw new ConfigException(refusal.Error);
        }

        if (next is WatchEvent.Question question)
        {
            _question = question;
            End();
        }

        if (next is WatchEvent.Full full)
        {
            _newest = full;
            if (!_answered.TrySetResult() && !isLasting)
            {
                End();
            }
        }

        return default;
    }
}
