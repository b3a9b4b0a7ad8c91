using Concord.Client.Cache;
using Concord.Client.Configs;

namespace Concord.Client.Subscriptions;

/// <summary>How a subscription begins, and how it decides about new settings.</summary>
public sealed record ConfigSubscriptionOptions
{
    /// <summary>
    /// A snapshot from an earlier run. It is current until the server sends a newer one. If it is still valid, it is
    /// not sent again.
    /// </summary>
    internal SettingsSnapshot? Known { get; init; }

    /// <summary>
    /// The last known good file. Its snapshot is judged and then counts as <see cref="Known"/>, before the subscription
    /// is returned. Each accepted snapshot is saved in it.
    /// </summary>
    internal ConfigCacheFile? Cache { get; init; }

    /// <summary>
    /// Decides about new settings before they become current. A rejection is reported to the server with its reason. It
    /// runs on the thread that reads the stream. An exception counts as a rejection.
    /// </summary>
    /// <remarks>
    /// It must have no side effects. Before a release, the server asks it about settings that may never be published.
    /// Use <see cref="ConfigSubscription.Changed"/> to act on settings. Such a call runs on a thread of its own. If it
    /// takes more than two seconds, releases are judged beside it.
    /// </remarks>
    public Func<SettingsSnapshot, ConfigVerdict>? Judge { get; init; }

    /// <summary>
    /// Identifies the code that validates. Of the instances with the same one, the server asks only one. Empty if this
    /// subscriber answers no questions. Null means the build of the program if there is a <see cref="Judge"/>. Without
    /// a judge, the owner answers <see cref="ViewFeed.Asked"/> itself.
    /// </summary>
    internal string? Validator { get; init; }

    /// <summary>If set, each question has a <see cref="SettingsSnapshot.Rendered"/> document.</summary>
    internal DocumentFormat QuestionFormat { get; init; }

    /// <summary>
    /// Report and save nothing before <see cref="ConfigSubscription.StartReporting"/>. A process that is starting does
    /// not know yet whether its settings work.
    /// </summary>
    internal bool HoldReports { get; init; }

    /// <summary>
    /// A name that the successor of this process has too, such as that of the host. In a rollout with restarts, the
    /// successor of a canary is then a canary.
    /// </summary>
    internal string Workload { get; init; } = "";

    /// <summary>
    /// The owner takes <see cref="ConfigSubscription.Pending"/> and calls <see cref="ConfigSubscription.Report"/>
    /// itself, because its verdict takes long and the stream cannot wait. That includes the snapshot from the file.
    /// </summary>
    internal bool JudgesLater { get; init; }

    /// <summary>For a process with many files, which must not wait for a slow disk.</summary>
    internal bool SavesInBackground { get; init; }

    /// <summary>The instance for which this process opens a <see cref="ViewFeed"/>.</summary>
    internal Protocol.V1.Instance? OnBehalfOf { get; init; }

    /// <summary>Set if this process restarts a program for each change.</summary>
    internal Protocol.V1.ProgramRestarts ProgramRestarts { get; init; }

    /// <summary>Without <see cref="Known"/>: a member that is behind this revision must not answer.</summary>
    internal long KnownRevision { get; init; }
}
