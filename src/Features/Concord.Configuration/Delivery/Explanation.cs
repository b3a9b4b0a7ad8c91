using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>The value that one layer has for a key.</summary>
/// <param name="Release">The release that gave the key this value in the layer.</param>
/// <param name="Author">The author of that release.</param>
public sealed record ValueOrigin(Layer Layer, string Value, long Release, string Author, Authorship People)
{
    /// <summary>The time of that release, or 0.</summary>
    public long TimeUnixMs { get; init; }

    /// <summary>When the secret in the value was first published.</summary>
    public Protocol.V1.Since? SecretSet { get; init; }
}

/// <param name="Hidden">The same key in lower layers, highest first.</param>
public sealed record ExplainedSetting(ResolvedSetting Setting, ValueOrigin Source, IReadOnlyList<ValueOrigin> Hidden)
{
    /// <summary>Set by <see cref="Explanation.WithDetails"/>, if the caller may read the document.</summary>
    public KeyNote? Note { get; init; }
}

/// <summary>Where the keys of a view come from, and which values they hide.</summary>
/// <param name="Found">The number of settings on all pages.</param>
public sealed record Explanation(ResolvedView View, IReadOnlyList<ExplainedSetting> Settings, int Found)
{
    /// <summary>The rollout that changes the view. 0 if there is none, or if nobody has asked.</summary>
    public long Rollout { get; init; }

    /// <summary>What the canaries of that rollout get instead, in the whole view.</summary>
    public IReadOnlyList<KeyDifference> CanaryChanges { get; init; } = [];

    internal static void CheckPrefix(string prefix)
    {
        if (prefix.Length > ConfigLimits.KeyCharacters)
        {
            // Such a long prefix would be compared with every setting.
            throw NoKey(prefix, null);
        }
    }

    internal static Explanation Of(ConfigState state, ResolvedView view, string prefix, SettingsPage page)
    {
        // ToList would collect the settings in pooled arrays, and each thread would keep megabytes of them.
        var found = new List<ResolvedSetting>();
        found.AddRange(
            view.Settings.Where(setting => IsBelow(setting.Key, prefix) && page.Includes(setting, state.Checkpoint))
        );
        var asked = page.Of(found);
        if (found.Count == 0 && prefix.Length > 0 && page == SettingsPage.All)
        {
            throw NoKey(
                prefix,
                NearestName.Of(
                    KeyText.Normalise(prefix),
                    view.Settings.Select(static setting => setting.Key),
                    state.Checkpoint
                )
            );
        }

        return new(view, asked.Count == 0 ? [] : Explain(state, view, asked), found.Count);
    }

    /// <summary>Adds what people want to see beside the values.</summary>
    internal Explanation WithDetails(ConfigState state, ViewSelection selection)
    {
        var settings = Settings.ToArray();
        foreach (var same in Settings.Index().GroupBy(static one => one.Item.Source.Layer.Head))
        {
            // A share gives the values of a layer, but not its document.
            if (state.Rights.MayRead(same.Key.Path) && state.Document(same.Key) is { } document)
            {
                var notes = new KeyNotes(document, FlatSettings.Of(state.Tree(same.Key)));
                foreach (var (index, one) in same)
                {
                    state.Checkpoint();
                    settings[index] = one with { Note = notes.Of(one.Setting.Key) };
                }
            }
        }

        if (selection.OfCanaries is not var (key, layers) || !layers.Access.IsGrantedTo(state.Rights))
        {
            return this with { Settings = settings };
        }

        return this with
        {
            Settings = settings,
            Rollout = key.Staged,
            CanaryChanges = EffectiveDiff.Of(View, ResolvedView.Of(state, key, layers)).Changes,
        };
    }

    /// <summary>It reads one layer at a time, because all of them together may be too large for the memory.</summary>
    private static List<ExplainedSetting> Explain(ConfigState state, ResolvedView view, List<ResolvedSetting> asked)
    {
        var sources = new ValueOrigin[asked.Count];
        var hidden = asked.ConvertAll(static _ => new List<ValueOrigin>());
        var (hiddenCount, characters) = (0, 0L);
        var times = new ReleaseTimes(state);
        var secrets = new SecretAges(state, times);
        for (var number = view.Layers.Layers.Count - 1; number >= 0; number--)
        {
            var layer = view.Layers.Layers[number];
            var values = FlatSettings
                .Of(state.Tree(layer.Head))
                .ToLookup(static one => KeyText.Undotted(one.Key), KeyText.Identity);
            var changes = state.LastChanges(layer.Head);
            var authorOf = KeyHistory.Authors(state, layer.Head.Path, layer.Head.Release);
            var people = new Dictionary<long, Authorship>();
            var asWritten = WrittenValues.Of(state, layer.Head);
            for (var i = 0; i < asked.Count; i++)
            {
                var (key, _, raw) = asked[i];
                var own = raw.Layer >= number ? SettingOf(key) : null;
                if (raw.Layer == number)
                {
                    sources[i] = Origin(own?.Key ?? key, asWritten(raw.Text));
                }
                else if (own is { Value.Text: var value })
                {
                    hidden[i].Add(Origin(own.Value.Key, asWritten(value)));
                    hiddenCount++;
                    characters += value.Length;
                }
            }

            if (hiddenCount > ConfigLimits.HiddenValues || characters > ConfigLimits.DifferenceCharacters)
            {
                throw new ConfigException(
                    new ConfigError(
                        ConfigErrorCode.TooLarge,
                        $"These keys hide more than {ConfigLimits.HiddenValues} values of lower layers, "
                            + $"or more than {ConfigLimits.DifferenceCharacters} characters.",
                        "key",
                        "Ask for fewer keys, or for a view with fewer configurations and labels."
                    )
                );
            }

            // The layer may nest the key in another way. If the view has that spelling too, it is another key.
            FlatSetting? SettingOf(string key) =>
                values[KeyText.Undotted(key)]
                    .Where(one => KeyText.Identity.Equals(one.Key, key) || view.Settings.Find(one.Key) is null)
                    .Cast<FlatSetting?>()
                    .FirstOrDefault();

            ValueOrigin Origin(string key, string value)
            {
                var release = changes.GetValueOrDefault(key, layer.Head.Release);

                // A share gives the values of a layer, but not its history.
                return state.Rights.MayRead(layer.Head.Path)
                    ? new(layer, value, release, authorOf(release), PeopleOf(release))
                    {
                        TimeUnixMs = times.TimeOf(release),
                        SecretSet = secrets.Of(layer.Head, value),
                    }
                    : new(layer, value, release, "", Authorship.None);
            }

            Authorship PeopleOf(long release) =>
                people[release] = people.GetValueOrDefault(release) ?? Authorship.Of(state, release, layer.Head.Path);
        }

        return [.. asked.Select((setting, i) => new ExplainedSetting(setting, sources[i], hidden[i]))];
    }

    private static ConfigException NoKey(string key, string? nearest) =>
        new(
            new ConfigError(
                ConfigErrorCode.UnknownKey,
                $"The view has no key "
                    + $"'{ConfigNames.Shorten(key)}'.{(nearest is null ? "" : $" Did you mean '{nearest}'?")}",
                "key",
                "Leave the key out to see all keys."
            )
        );

    private static bool IsBelow(string key, string prefix) =>
        prefix.Length == 0 || KeyText.IsAtOrBelow(key, prefix) || KeyText.IsAtOrBelow(key, KeyText.Normalise(prefix));
}
