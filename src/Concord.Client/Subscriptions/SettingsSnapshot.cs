using System.Collections.ObjectModel;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Subscriptions;

/// <summary>The complete state of a view. It is immutable.</summary>
public sealed class SettingsSnapshot
{
    internal SettingsSnapshot(
        IReadOnlyDictionary<string, string> settings,
        string version,
        long release,
        long revision,
        IReadOnlyList<string> problems,
        IReadOnlySet<string>? nulls = null
    )
    {
        Settings = settings;
        Nulls = nulls ?? new HashSet<string>();
        Version = version;
        Release = release;
        Revision = revision;
        Problems = problems;
    }

    /// <summary>
    /// Keys in ':' form with their values. Upper and lower case matter here: a key is found only in the spelling of the
    /// server.
    /// </summary>
    public IReadOnlyDictionary<string, string> Settings { get; }

    /// <summary>
    /// The keys that have <c>null</c> or an empty object in their document. Their value in <see cref="Settings"/> is
    /// empty.
    /// </summary>
    public IReadOnlySet<string> Nulls { get; }

    /// <summary>The keys whose values are secret, with the text to show instead.</summary>
    public IReadOnlyDictionary<string, string> Masks { get; private init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Identifies the content: equal versions have equal settings.</summary>
    public string Version { get; }

    /// <summary>The newest release in any layer of the view; 0 if nothing is published.</summary>
    public long Release { get; }

    /// <summary>The store revision of the last change that touched the view.</summary>
    public long Revision { get; }

    /// <summary>Describes what the server could not resolve. These keys keep their text as written.</summary>
    public IReadOnlyList<string> Problems { get; }

    /// <summary>This process is a canary: the release is being rolled out, and may be taken back.</summary>
    public bool IsStaged { get; private init; }

    /// <summary>
    /// The store revision of the newest <c>concord config retry</c> that concerns the view, or 0. A retry brings a new
    /// snapshot with the same <see cref="Version"/>, also to a process that subscribes afterwards.
    /// </summary>
    /// <remarks>
    /// A subscriber with <see cref="ConfigSubscriptionOptions.OnBehalfOf"/> stores the highest number that it has seen
    /// together with its rejection, so that both survive a restart. When <see cref="ViewFeed.Received"/> has a
    /// <b>higher</b> number, it drops the rejection and tries again. It must do so before it calls
    /// <see cref="ViewFeed.Report"/> with that snapshot, because the report counts as the outcome of
    /// the retry. Until then it reports nothing, and the servers list it as trying again. Without a rejection, the
    /// number means nothing.
    /// </remarks>
    internal long Retry { get; private init; }

    /// <summary>These are the settings of a <see cref="ConfigQuestion"/>. Nothing of them may be kept.</summary>
    internal bool IsProposed { get; private init; }

    /// <summary>Empty, except in a question: see <see cref="ConfigSubscriptionOptions.QuestionFormat"/>.</summary>
    internal string Rendered { get; private init; } = "";

    /// <param name="before">The last snapshot of the subscription.</param>
    internal static SettingsSnapshot From(
        V1.EffectiveConfiguration full,
        SettingsSnapshot? before = null,
        bool isProposed = false
    )
    {
        var settings = new Dictionary<string, string>(full.Settings.Count, StringComparer.Ordinal);
        foreach (var setting in full.Settings)
        {
            settings[setting.Key] = setting.Value;
        }

        return new SettingsSnapshot(
            new ReadOnlyDictionary<string, string>(settings),
            full.Version,
            full.Release,
            full.Revision,
            [.. full.Problems],
            NullsOf(full.Settings)
        )
        {
            Masks = MasksOf(full.Settings).ToDictionary(),
            IsStaged = full.Staged,
            IsProposed = isProposed,
            Rendered = full.Rendered,
            Retry = before?.RetryAfter(full.Version, full.Retry) ?? full.Retry,
        };
    }

    /// <summary>The state after a delta. The caller has checked that the delta starts from this state.</summary>
    internal SettingsSnapshot With(V1.WatchConfigResponse.Types.Delta delta)
    {
        var (settings, masks) = (Settings, Masks);
        var nulls = Nulls.ToHashSet(StringComparer.Ordinal);
        if (delta.Set.Count > 0 || delta.Removed.Count > 0)
        {
            // On the server, upper and lower case make no difference in keys.
            var replaced = delta
                .Removed.Concat(delta.Set.Select(setting => setting.Key))
                .ToHashSet(StringComparer.OrdinalIgnoreCase);
            var changed = Settings
                .Where(setting => !replaced.Contains(setting.Key))
                .ToDictionary(StringComparer.Ordinal);
            foreach (var setting in delta.Set)
            {
                changed[setting.Key] = setting.Value;
            }

            settings = new ReadOnlyDictionary<string, string>(changed);
            masks = Masks.Where(mask => !replaced.Contains(mask.Key)).Concat(MasksOf(delta.Set)).ToDictionary();
            nulls = NullsOf(delta.Set);
            nulls.UnionWith(Nulls.Where(key => !replaced.Contains(key)));
        }

        return new SettingsSnapshot(settings, delta.Version, delta.Release, delta.Revision, [.. delta.Problems], nulls)
        {
            Masks = masks,
            IsStaged = delta.Staged,
            Retry = RetryAfter(delta.Version, delta.Retry),
        };
    }

    /// <summary>The same release, with these secret values in place of its own. It must not be saved.</summary>
    internal SettingsSnapshot WithSecrets(IReadOnlyDictionary<string, string> secrets) =>
        new(
            Settings.ToDictionary(static one => one.Key, one => secrets.GetValueOrDefault(one.Key, one.Value)),
            Version,
            Release,
            Revision,
            Problems,
            Nulls
        )
        {
            Masks = Masks.Keys.Union(secrets.Keys).ToDictionary(static key => key, static _ => V1.SecretMask.Hidden),
            IsStaged = IsStaged,
            IsProposed = IsProposed,
            Rendered = Rendered,
            Retry = Retry,
        };

    /// <summary>Only what a report needs.</summary>
    internal SettingsSnapshot WithoutSettings(string version) =>
        new(ReadOnlyDictionary<string, string>.Empty, version, Release, revision: 0, []) { Retry = Retry };

    /// <summary>A text without the secrets of these settings, for logs, traces and reports.</summary>
    internal string Redact(string text) =>
        Masks.Count == 0 ? text : V1.SecretRedaction.Of(text, Masks.Keys.Select(key => Settings[key]));

    internal V1.EffectiveConfiguration ToMessage()
    {
        var message = new V1.EffectiveConfiguration
        {
            Version = Version,
            Release = Release,
            Revision = Revision,
        };
        foreach (var (key, value) in Settings)
        {
            message.Settings.Add(
                new V1.Setting
                {
                    Key = key,
                    Value = value,
                    IsNull = Nulls.Contains(key),
                    Mask = Masks.GetValueOrDefault(key, ""),
                }
            );
        }

        message.Problems.Add(Problems);
        return message;
    }

    /// <summary>A member that is behind must not make a retry count twice.</summary>
    private long RetryAfter(string version, long retry) => version == Version ? Math.Max(Retry, retry) : retry;

    private static HashSet<string> NullsOf(IEnumerable<V1.Setting> settings) =>
        settings.Where(setting => setting.IsNull).Select(setting => setting.Key).ToHashSet(StringComparer.Ordinal);

    private static IEnumerable<KeyValuePair<string, string>> MasksOf(IEnumerable<V1.Setting> settings) =>
        settings.Where(one => one.Mask.Length > 0).Select(one => KeyValuePair.Create(one.Key, one.Mask));
}
