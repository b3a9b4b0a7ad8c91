using Concord.Configuration.Drafts;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases;

/// <summary>What a rollback would bring back besides ordinary settings.</summary>
[Flags]
public enum Restored
{
    None = 0,

    /// <summary>A secret gets an older value, or is removed.</summary>
    Secrets = 1,

    /// <summary>A flag is switched on.</summary>
    Flags = 2,
}

/// <summary>
/// Keeps a rollback or revert from undoing the answer to an earlier incident. Secrets keep their present values and no
/// flag is switched on, unless the request names them or confirms that.
/// </summary>
internal sealed class KeptValues(ConfigState state, Confirmations confirmed)
{
    private readonly List<KeptValue> _kept = [];
    private readonly HashSet<string> _takenBack = [];

    /// <summary>The secrets whose keys are named. Keys that refer to them change too.</summary>
    private readonly HashSet<string> _namedMasks = [];

    /// <summary>What does not change at all: no removed secret comes back, and no flag is turned off.</summary>
    public Restored Frozen { get; init; }

    /// <summary>The keys that the request names.</summary>
    public IReadOnlyList<string> Named { get; init; } = [];

    private KeyPatterns Names => field ??= new(Named);

    /// <exception cref="ConfigException">Nothing is left, or the values cannot be kept.</exception>
    public ChangeSet LeaveOut(ChangeSet whole)
    {
        var change = Reduced(whole, one => KeepSecrets(one, whole));
        var switchedOn = FlagsSwitchedOn(change).ToLookup(static one => one.Path, static one => one.Name);
        change = Reduced(change, one => KeepFlags(one, switchedOn[one.Path].ToHashSet(KeyText.Identity)));
        if (change.Documents.Count == 0)
        {
            throw NothingLeft();
        }

        RequireKept(change);
        return change with
        {
            Kept = _kept,
            Whole = change.Documents.SequenceEqual(whole.Documents) ? null : whole,
            TakenBack = [.. Harms.All.Where(_takenBack.Contains)],
            IsPartialUndo = whole.IsPartialUndo || (Frozen != 0 && !change.Documents.SequenceEqual(whole.Documents)),
        };
    }

    private static ChangeSet Reduced(ChangeSet change, Func<DocumentChange, DocumentChange?> keep) =>
        change with
        {
            Documents = [.. change.Documents.Select(keep).OfType<DocumentChange>()],
        };

    private static HashSet<string> Masks(IEnumerable<string?> texts) =>
        [.. texts.SelectMany(static one => SecretMask.AllIn(one ?? ""))];

    /// <summary>True if the request confirms the word. The release then records that it was needed.</summary>
    private bool TakesBack(string word)
    {
        if (confirmed.Has(word))
        {
            _takenBack.Add(word);
        }

        return confirmed.Has(word);
    }

    /// <summary>Null if nothing of the change is left.</summary>
    private DocumentChange? KeepSecrets(DocumentChange change, ChangeSet whole)
    {
        if (!SecretMask.IsIn(change.Before?.Content) && !SecretMask.IsIn(change.After?.Content))
        {
            return change;
        }

        var rest = Only(change, unit => WithoutSecrets(change.Path, unit));
        if (rest is not null && SplitLogin.Find(state, whole, rest, _kept) is var (secret, other))
        {
            throw Unconfirmed(
                [Harms.Secrets],
                $"The key{Shown(change.Path, other)} was changed together with the secret{Shown(change.Path, secret)}, "
                    + "so its earlier value may not work with the present secret.",
                "If it does, add --keep-secrets, or revert single keys."
            );
        }

        return rest;
    }

    private DocumentChange? KeepFlags(DocumentChange change, HashSet<string> switchedOn)
    {
        if (change.Path.Name == FlagDocuments.Name && Frozen.HasFlag(Restored.Flags))
        {
            return null;
        }

        // Flags that were deleted with their document come back with it.
        return switchedOn.Count == 0 || change.Before is null ? change : Only(change, WithoutFlags);

        List<string> WithoutFlags(IGrouping<string, ValueChange> unit)
        {
            var flag = FlagDocuments.EntryOf(unit.Key);
            if (!switchedOn.Contains(flag) || TakesBack(Harms.Flags))
            {
                return [unit.Key];
            }

            _kept.Add(new(Harms.Flags, change.Path, flag));
            return [];
        }
    }

    /// <param name="goingBack">The keys of a unit that get their earlier values.</param>
    private DocumentChange? Only(DocumentChange change, Func<IGrouping<string, ValueChange>, List<string>> goingBack)
    {
        var units = UndoneUnits.Changes(change.Path, change.Before, change.After).ToList();
        var keys = units.SelectMany(goingBack).ToList();
        return keys.SequenceEqual(units.Select(static unit => unit.Key)) ? change
            : keys.Count == 0 ? null
            : change with
            {
                After = UndoneUnits.CopyKeys(state, change.Path, from: change.After, into: change.Before, keys),
                RestoredFrom = null,
                IsEmptied = change.Deletes,
            };
    }

    /// <summary>What goes back of a unit. A list may have both secrets and other values.</summary>
    private List<string> WithoutSecrets(ConfigPath path, IGrouping<string, ValueChange> unit)
    {
        var (present, restored) = (
            unit.Select(static one => one.Old.Text).ToList(),
            unit.Select(static one => one.New.Text).ToList()
        );
        var secrets = unit.Where(static one => SecretMask.IsIn(one.Old.Text) || SecretMask.IsIn(one.New.Text)).ToList();
        if (secrets.Count == 0 || (unit.Count() > 1 && Masks(present).SetEquals(Masks(restored))))
        {
            return [unit.Key];
        }

        if (!Frozen.HasFlag(Restored.Secrets))
        {
            // A secret that was removed has no present value to keep, and services may not start without it.
            var replaced = secrets.FindAll(static one => one.Old.Text is not null);
            if (Names.Names(unit.Key) || replaced.TrueForAll(one => Names.Names(one.Key)) || TakesBack(Harms.Secrets))
            {
                _namedMasks.UnionWith(Masks(present));
                return [unit.Key];
            }

            _kept.AddRange(secrets.Select(one => new KeptValue(Harms.Secrets, path, one.Key)));
        }

        // If elements have moved, a host would get the password of another one.
        var plain = unit.Except(secrets).Select(static one => one.Key).ToList();
        return
            plain.Count == 0
            || !(present.Contains(null) || restored.Contains(null) || present.Intersect(restored).Any())
            ? plain
            : throw Unconfirmed(
                [Harms.Secrets],
                $"The list{Shown(path, unit.Key)} has other elements and other secrets than before, "
                    + "so its secrets cannot be kept apart.",
                "Correct the list with 'concord config put'."
            );
    }

    /// <summary>The flags that a change switches on in some view, with each document of flags in that view.</summary>
    private IEnumerable<(ConfigPath Path, string Name, bool Exists)> FlagsSwitchedOn(ChangeSet change)
    {
        if (!change.Paths.Any(static path => path.Name == FlagDocuments.Name || path.IsImports))
        {
            return [];
        }

        var context = ContextOf(change);
        return from effect in Effects(context)
            where effect.Changes.Any(static one => one.IsFlag)
            let before = FlagSet.Of(ResolvedView.Of(context.Baseline, effect.Key))
            from flag in FlagSet.Of(context.ViewAfter(effect.Key)).All
            where flag.IsEnabled && before.Find(flag.Name) is not { IsEnabled: true } && !IsNamed(flag.Name)
            from layer in effect.Before.Layers.Concat(effect.After.Layers)
            where layer.Head.Path.Name == FlagDocuments.Name
            select (layer.Head.Path, flag.Name, before.Find(flag.Name) is not null);

        bool IsNamed(string flag) => Names.Names(flag) || Names.Names($"{flag}:enabled");
    }

    /// <summary>Layers and imports that come back can override what the documents have kept.</summary>
    private void RequireKept(ChangeSet change)
    {
        if (
            FlagsSwitchedOn(change).Where(static one => one.Exists).Take(1).ToList() is [var flag]
            && !TakesBack(Harms.Flags)
        )
        {
            throw Unconfirmed(
                [Harms.Flags],
                $"This brings back a layer that switches the flag{Shown(flag.Path, flag.Name)} on.",
                "Name only the other configurations, or add --keep-flags."
            );
        }

        var context = ContextOf(change);
        var replaced =
            from effect in Effects(context)
            from one in effect.Changes
            where one.New is not null && SecretMask.IsIn(one.Old) && !Names.Names(one.Key)
            let remaining = Masks(context.ViewAfter(effect.Key).Settings.Select(static setting => setting.Value))
            where Masks([one.Old]).Except(remaining).Except(_namedMasks).Any()
            select (effect, one.Key);
        if (replaced.Take(1).ToList() is [var (view, key)] && !TakesBack(Harms.Secrets))
        {
            var name = view.IsVisibleTo(context.Visibility) ? $" '{ConfigNames.Shorten(key)}'" : "";
            throw Unconfirmed(
                [Harms.Secrets],
                $"This brings back a value that overrides the present secret{name}.",
                "Name only the other configurations, or revert single keys."
            );
        }
    }

    private ChangeContext ContextOf(ChangeSet change) => new(state, change, new("", ""), default);

    private static IEnumerable<ViewEffect> Effects(ChangeContext context) =>
        ReachedViews.Of(context).Select(context.TryEffectOn).OfType<ViewEffect>();

    private ConfigException NothingLeft() =>
        _kept.Count == 0
            ? NothingToPublish.Error(
                "Only secrets or flags would change, and they are to be kept.",
                "To take them back, leave out --keep-secrets or --keep-flags."
            )
            : Unconfirmed(
                [.. _kept.Select(static one => one.Word).Distinct()],
                "This would only take back secrets or switch flags on"
                    + (
                        _kept
                            .Where(one => state.Rights.MayRead(one.Path))
                            .Select(static one => $"'{ConfigNames.Shorten(one.Name)}'")
                            .Distinct()
                            .ToList()
                            is [_, ..] names
                            ? $": {Refusal.Some(names)}."
                            : "."
                    ),
                "To undo an earlier release instead, name it to 'concord config revert'."
            );

    private string Shown(ConfigPath path, string name) =>
        state.Rights.MayRead(path) ? $" '{ConfigNames.Shorten(name)}'" : "";

    private static ConfigException Unconfirmed(IReadOnlyList<string> words, string message, string remedy) =>
        new(Confirmations.Lacking(words, message, remedy));
}
