using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Google.Protobuf;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Configuration.Delivery;

/// <summary>What an instance did with a version.</summary>
public sealed record ApplyReport(string Version, long Release, bool Applied, string Reason, long TimeUnixMs)
{
    /// <summary>The <see cref="ResolvedView.Retry"/> of its settings. Null if the client knows none.</summary>
    public long? Retry { get; init; }

    /// <summary>True for a rejection that this retry has asked the instance to reconsider.</summary>
    public bool IsOutdatedBy(long retry) => !Applied && Retry < retry;
}

/// <summary>
/// One view that one stream follows. Only the version that was sent last is kept for it. If a client is slow, it later
/// gets one update from that version to the newest one.
/// </summary>
public sealed class ViewSubscription(
    WatchConnection connection,
    int number,
    ConfigQuery query,
    ViewAuthorization authorization,
    long connectedUnixMs
)
{
    /// <summary>Begins the id of a subscriber that gives no name.</summary>
    internal const string Unnamed = "unnamed-";

    /// <summary>The objects of a subscription and its entries in the tables, without texts.</summary>
    private const int EmptyBytes = 512;

    /// <summary>A label is kept as name and value, and in one text.</summary>
    private const int LabelBytes = 64;

    private volatile ViewGroup? _group;
    private volatile string? _sentVersion;
    private volatile bool _isAnswered;
    private volatile ApplyReport? _report;
    private long _changed;
    private volatile ApplyReport? _lastApplied;

    /// <summary>What a program returns to if it fails after it has applied a release.</summary>
    private volatile ApplyReport? _appliedBefore;
    private volatile string? _refusal;
    private volatile bool _hasEnded;
    private volatile SentSecrets? _secrets;
    private volatile ReportedPods? _pods;
    private volatile QuestionInbox? _questions;
    private bool _sentStaged;
    private WatchEvent? _restartNews;

    public WatchConnection Connection => connection;

    public int Number => number;

    public string User => authorization.User;

    public ConfigQuery Query => query;

    public Labels Labels => query.Key.Labels;

    /// <summary>How it is listed. Without a name of its own, it cannot be recognized when it connects again.</summary>
    public InstanceIdentity Instance { get; } =
        query.Instance ?? new($"{Unnamed}{Random.Shared.NextInt64():x}", authorization.Address, 0, connection.Protocol);

    /// <summary>The key of the shared view, which has only the labels that matter.</summary>
    public ViewKey Key => Group.Key;

    /// <summary>The memory of the subscription without its view, roughly. The client chooses its texts.</summary>
    public long HeldBytes =>
        EmptyBytes
        + (LabelBytes * Labels.Count)
        + (sizeof(char) * ((2L * Labels.Text.Length) + query.Parts.Text.Length + (_sentVersion?.Length ?? 0)))
        + (
            sizeof(char)
            * (Instance.Id.Length + Instance.Host.Length + Instance.Client.Length + Instance.Workload.Length)
        )
        + (sizeof(char) * (Instance.Validator.Length + RestartKeys.Sum(static key => key.Length)))
        + (_pods?.Bytes ?? 0)
        + BytesOf(_report)
        + BytesOf(_lastApplied)
        + BytesOf(_appliedBefore);

    public long ConnectedUnixMs { get; internal set; } = connectedUnixMs;

    /// <summary>The start of this stream or poll. A poller is connected since the first of its polls.</summary>
    internal long StartedUnixMs { get; } = connectedUnixMs;

    /// <summary>The group of its present view. Each release in its scopes moves it to another one.</summary>
    internal ViewGroup Group
    {
        get => _group!;
        set => _group = value;
    }

    /// <summary>Null if nothing was sent yet and the client had nothing.</summary>
    public string? SentVersion
    {
        get => _sentVersion;
        init => _sentVersion = value;
    }

    public long SentRelease { get; private set; }

    internal long SentRetry { get; private set; }

    /// <summary>The last report of the instance.</summary>
    public ApplyReport? Report => _report;

    /// <summary>The version that the instance uses. After a rejection it is the one before.</summary>
    public ApplyReport? LastApplied => _lastApplied;

    /// <summary>
    /// True if the client got the refusal that it may no longer see the view. Nothing else is sent then.
    /// </summary>
    public bool IsRefused => _refusal is not null;

    /// <summary>The message of that refusal.</summary>
    internal string? Refusal => _refusal;

    /// <summary>True if it has not reported, and nothing shows that it will.</summary>
    internal bool IsSilent => _report is null && (query.Instance is null || !connection.CarriesReports);

    internal bool HasEnded => _hasEnded;

    internal bool TakesQuestions => Instance.Validator.Length > 0 && connection.CarriesQuestions;

    /// <summary>Null until a question has been offered to it.</summary>
    internal QuestionInbox? Questions
    {
        get => _questions;
        set => _questions = value;
    }

    /// <summary>Some keys whose new values the instance uses only after a restart.</summary>
    internal IReadOnlyList<string> RestartKeys { get; set; } = [];

    internal RestartMode RestartMode { get; set; }

    /// <summary>A failure of its program would still reject the settings that it has applied.</summary>
    public bool IsWatched { get; set; }

    internal bool AwaitsRestart => RestartKeys.Count > 0 && RestartMode == RestartMode.OnRequest;

    /// <summary>Shared and counted by <see cref="KeyReports"/>. Null if it is unknown.</summary>
    internal ByteString? Usage { get; set; }

    /// <summary>
    /// Null unless it is a Kubernetes workload. Pods that were reported for another version are about to be replaced,
    /// so they do not count.
    /// </summary>
    internal WorkloadPods? PodsWith(string version) =>
        _pods is not { } last ? null
        : last.Version == version ? last.Pods
        : new(0, last.Pods.Wanted, []);

    internal void TakePods(string version, WorkloadPods pods) =>
        _pods = new(version, pods, pods.Bytes + (sizeof(char) * version.Length));

    /// <param name="news">A <see cref="WatchEvent.Restart"/> or a <see cref="WatchEvent.Queued"/>.</param>
    internal void TellOfRestart(WatchEvent news) => Volatile.Write(ref _restartNews, news);

    /// <summary>
    /// Stops all sending, also by a write in progress, because the client may use the number for another view now.
    /// </summary>
    public void End() => _hasEnded = true;

    /// <summary>Notes the time since when there is something to send, unless there is an earlier one.</summary>
    public void Changed(long now) => Interlocked.CompareExchange(ref _changed, now, 0);

    /// <summary>The time since when the sent change had waited. 0 if it was the first answer.</summary>
    public long TakeChanged() => Interlocked.Exchange(ref _changed, 0);

    /// <summary>A report that only has news about keys, or withdraws its version, is not counted again.</summary>
    public void Take(ApplyReport report)
    {
        // A program repeats its last verdict with each change of its restart mode.
        var mayRepeat =
            report.Version.Length == 0
            || (Instance.ProgramRestarts != default && !report.Applied && report.Version == _report?.Version);
        if (
            mayRepeat
            && (report.Release, report.Applied, report.Retry) == (_report?.Release, _report?.Applied, _report?.Retry)
        )
        {
            Keep(report);
        }
        else if (
            !report.Applied
            || _report is not { Applied: true } last
            || (last.Version, last.Release) != (report.Version, report.Release)
        )
        {
            Connection.Told(Keep(report));
        }
    }

    /// <summary>Takes a report that may be about what another connection has sent.</summary>
    /// <param name="before">The last report of the instance. Its repetition is not counted.</param>
    internal void Take(InstanceReport report, ApplyReport? before)
    {
        var sent = _sentVersion ?? "";
        _lastApplied = report.Applied is { } applied ? AsSent(applied) : _lastApplied;
        var last = AsSent((report.Rejected ?? report.Applied)!);

        // The reason in a poll has passed AppliedSecrets.
        var mayQuoteUnknown =
            connection is not PollConnection && report.Applied is { } used && _secrets?.Knows(used) == false;
        last = Keep(mayQuoteUnknown ? Hidden(last) : last);
        if ((last.Version, last.Applied, last.Retry) != (before?.Version, before?.Applied, before?.Retry))
        {
            Connection.Told(last);
        }

        // Clients of text protocols know only the short version.
        ApplyReport AsSent(ApplyReport one) =>
            one.Version == ResolvedView.TextOf(sent) ? one with { Version = sent } : Hidden(one);

        static ApplyReport Hidden(ApplyReport one) =>
            one with
            {
                Reason = one.Reason.Length == 0 ? "" : SentSecrets.HiddenReason,
            };
    }

    /// <summary>The event to send now, or null. Called by the one writer of the connection.</summary>
    public WatchEvent? Next()
    {
        var next = NextOfView() ?? NextQuestion();
        if (next is not null && _questions is not null)
        {
            // A writer takes one event for each signal, and a question may be waiting behind this one.
            connection.Signal();
        }

        return next;
    }

    /// <inheritdoc cref="ViewAuthorization.MayRead"/>
    internal bool MayRead(ResolvedView view) => authorization.MayRead(view);

    private WatchEvent.Question? NextQuestion()
    {
        if (IsRefused || _hasEnded || _questions?.Take(this) is not { } question)
        {
            return null;
        }

        authorization.NoteShown(question.View);
        return question;
    }

    private WatchEvent? NextOfView()
    {
        var published = Group.Published;
        if (IsRefused || _hasEnded)
        {
            return null;
        }

        if (authorization.Refusal(published.View) is { } refusal)
        {
            _refusal = refusal.Message;
            return new WatchEvent.Refusal(refusal);
        }

        // New settings void the request for a restart. The leader repeats it if it is still needed.
        var restartNews = Interlocked.Exchange(ref _restartNews, null);
        var version = query.VersionOf(published.View);
        var isRetry = connection.HearsRetries && published.View.Retry > SentRetry;
        if (_isAnswered && _sentVersion == version && _sentStaged == published.View.IsStaged && !isRetry)
        {
            return restartNews;
        }

        if (_secrets is not null || published.View.Secrets.Count > 0)
        {
            (_secrets ??= new()).Add(version, published.View);
            authorization.NoteShown(published.View);
        }

        // A delta has flat keys without types, and a poll makes its own answer from the full view.
        var next = published.From(query.IsTyped || connection is PollConnection ? null : _sentVersion);
        _isAnswered = true;
        _sentVersion = version;
        _sentStaged = published.View.IsStaged;
        SentRelease = published.View.Release;
        SentRetry = published.View.Retry;
        return next;
    }

    /// <summary>A heartbeat must not claim a change that is still being resolved.</summary>
    internal WatchEvent.Heartbeat Heartbeat(WatchEvent.Heartbeat shared) =>
        Group is { Refresh: not null } behind ? new(behind.View.Version.VerifiedAt) : shared;

    private ApplyReport Keep(ApplyReport report)
    {
        report = _secrets?.Redact(report) ?? report;
        _report = report;
        if (report.Applied)
        {
            var isRestart = Instance.ProgramRestarts != default && report.Version != _lastApplied?.Version;
            _appliedBefore = isRestart ? _lastApplied : _appliedBefore;
            _lastApplied = report;
        }
        else if (Instance.ProgramRestarts != default && report.Version == _lastApplied?.Version)
        {
            _lastApplied = _appliedBefore;
        }

        return report;
    }

    private static long BytesOf(ApplyReport? report) =>
        report is null ? 0 : sizeof(char) * (report.Version.Length + report.Reason.Length);

    private sealed record ReportedPods(string Version, WorkloadPods Pods, long Bytes);
}
