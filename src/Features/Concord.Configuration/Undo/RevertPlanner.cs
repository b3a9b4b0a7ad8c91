using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Undo;

/// <summary>Plans a release that takes back the keys of one earlier release. All later changes stay.</summary>
internal sealed class RevertPlanner(ConfigState state, IReadOnlyList<string> keys)
{
    private readonly HashSet<string> _found = new(KeyText.Identity);
    private readonly SortedSet<string> _overwritten = new(KeyText.Identity);

    /// <summary>Null unless keys stay because later releases have changed them again.</summary>
    public string? Warning =>
        _overwritten.Count == 0
            ? null
            : $"Later releases have changed {Refusal.Some(_overwritten)} again. Those values stay.";

    /// <param name="targets">Empty for all configurations of the release.</param>
    /// <exception cref="ConfigException">The release cannot be reverted, or nothing of it is left.</exception>
    public ChangeSet Plan(long release, IReadOnlyList<ReleaseTarget> targets, Actor actor)
    {
        if (targets.Count > 0)
        {
            TargetCheck.Require(targets, state);
        }

        var record = Existence.RequireRecord(state, release, "release");
        var items = record
            .Items.Where(item => targets.Count == 0 || targets.Any(one => one.Includes(item.ConfigPath)))
            .ToList();
        RequireRights(items.ConvertAll(static item => item.ConfigPath), targets);
        record = AsDelivered(record);
        var paths = items.Select(static item => item.Path).ToHashSet();
        var changes = record
            .Items.Where(item => paths.Contains(item.Path))
            .Select(item => Revert(item, record.Number))
            .OfType<DocumentChange>()
            .ToBoundedList(static one => Math.Max(one.Before?.Content.Length ?? 0, one.After?.Content.Length ?? 0));
        if (keys.FirstOrDefault(key => !_found.Contains(key)) is { } unknown)
        {
            throw Refusal.Of(
                ConfigErrorCode.UnknownKey,
                $"Release {release} has not changed '{ConfigNames.Shorten(unknown)}'.",
                $"See its keys with 'concord config show {release}'.",
                "keys"
            );
        }

        return changes.Count > 0
            ? new(actor, ChangeKind.Rollback, changes) { Reverts = release, IsPartialUndo = true }
            : throw NothingToPublish.Error(
                $"Nothing of release {release} is left to take back. {Warning}".TrimEnd(),
                "See what has happened since: 'concord config history'."
            );
    }

    /// <summary>The errors of the plan name keys. The pipeline checks the right to publish.</summary>
    private void RequireRights(List<ConfigPath> paths, IReadOnlyList<ReleaseTarget> targets)
    {
        if (!paths.TrueForAll(state.Rights.MayRead))
        {
            throw Refusal.Of(
                ConfigErrorCode.PermissionDenied,
                "The release has configurations that the user may not read.",
                "Name the environments to revert (--in APP/ENV), or ask somebody who may read all of them.",
                "targets"
            );
        }

        if (paths.Count == 0)
        {
            throw Refusal.Invalid(
                $"The release has not changed {Refusal.Some(targets)}.",
                "targets",
                "Name one of its configurations, or none."
            );
        }
    }

    /// <summary>The release that has given the change to everybody.</summary>
    private ReleaseRecord AsDelivered(ReleaseRecord record)
    {
        var rollout = state.Rollout(EffectiveHistory.AbortedBy(state, record) ?? record.Number);
        return rollout switch
        {
            { IsActive: true } => throw RolloutPolicy.Busy(rollout.Release, ""),
            { State: RolloutState.Aborted } => throw UndoTarget.Aborted(rollout),
            { CompletedBy: > 0 } => Existence.RequireRecord(state, rollout.CompletedBy, "release"),
            _ => record,
        };
    }

    private DocumentChange? Revert(ReleaseItem item, long release)
    {
        var (path, head) = (item.ConfigPath, state.Head(item.ConfigPath));
        var (previous, before) = state.At(path, item.PreviousRelease);
        var (after, present) = (state.Document(path, release), state.PublishedDocument(path));
        var changed = Units(path, before, after);
        var named = keys.Count == 0 ? changed : changed.FindAll(IsNamed);
        if (present == after && named.Count == changed.Count && (keys.Count == 0 || named.Count > 0))
        {
            // Comments and the format go back too.
            return before == present
                ? null
                : new(path, head?.Release ?? 0, present, before)
                {
                    RestoredFrom = before is null ? null : state.Origin(path, previous),
                };
        }

        // A key that has its old value again needs no change, and is no conflict.
        var left = named.Intersect(Units(path, before, present), KeyText.Identity).ToList();
        var overwritten = DocumentMerge.Colliding(Units(path, after, present), left);
        _overwritten.UnionWith(overwritten.Select(static key => $"'{ConfigNames.Shorten(key)}'"));
        return left.Except(overwritten, KeyText.Identity).ToList() is [_, ..] units
            ? new(
                path,
                head?.Release ?? 0,
                present,
                UndoneUnits.CopyKeys(state, path, from: before, into: present, units)
            )
            : null;
    }

    /// <summary>A key names a value, a group, or an element and so its whole list.</summary>
    private bool IsNamed(string unit)
    {
        var naming = keys.Where(key => Overlap(key, unit) || Overlap(KeyText.Normalise(key), unit)).ToList();
        _found.UnionWith(naming);
        return naming.Count > 0;

        static bool Overlap(string key, string unit) => KeyText.IsAtOrBelow(unit, DocumentMerge.UnitOf(key));
    }

    private static List<string> Units(ConfigPath path, ConfigDocument? one, ConfigDocument? other) =>
        [.. UndoneUnits.Changes(path, one, other).Select(static unit => unit.Key)];
}
