using Concord.Configuration.Drafts;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Environments;

/// <param name="Name">Null promotes all configurations.</param>
/// <param name="Keys">Patterns. Empty means all keys that the source sets.</param>
public sealed record PromotionRequest(
    string Application,
    string From,
    string To,
    string? Name,
    IReadOnlyList<string> Keys
);

/// <summary>
/// Drafts the published values of one environment in another. It copies them as written, so a reference is filled in
/// with the values of the target.
/// </summary>
/// <param name="force">Allows it to replace what others have drafted.</param>
internal sealed class Promotion(DraftBatch batch, PromotionRequest request, bool force, ScopeDrafts result)
{
    private readonly ConfigState _state = batch.State;
    private readonly KeyPatterns _named = KeyPatterns.From(request.Keys, "keys");
    private readonly KeyPatterns _marked = EnvironmentKeys.Of(batch.State, request.Application).Patterns();
    private readonly HashSet<string> _seen = new(KeyText.Identity);

    public void Plan()
    {
        var (from, to) = (Require(request.From, "from"), Require(request.To, "to"));
        if (from == to)
        {
            throw Refusal.Invalid("The source and the target are the same environment.", "to", "Name another one.");
        }

        foreach (var name in EnvironmentComparison.NamesOf(_state, [from, to], request.Name))
        {
            ConfigPath source = new(request.Application, from.Environment, name, Labels.Empty);
            Promote(source, source with { Environment = to.Environment });
        }

        _named.RequireIn(_seen, $"{request.Application}/{from.Environment}", "keys");
        if (_state.DraftPaths(from.Application, from.Environment).Any(_state.Rights.MayReadDraft))
        {
            result.Notes.Add($"{from.Application}/{from.Environment} has drafts. Only published values are promoted.");
        }

        if (
            _state
                .Heads(from.Application, from.Environment)
                .Any(static one => one is { Removed: false, Path.IsOverlay: true })
        )
        {
            result.Notes.Add("Overlays are not promoted.");
        }
    }

    /// <summary>
    /// Groups keys that change together: a list, and a value with the group that it replaces in the other tree.
    /// </summary>
    internal static Func<string, string> UnitsOf(ResolvedView source, ResolvedView target)
    {
        var units = SettingsCopy
            .ListsOf(source.Tree)
            .Concat(SettingsCopy.ListsOf(target.Tree))
            .Select(static one => one.Key)
            .Concat(Leaves(source))
            .Concat(Leaves(target))
            .ToHashSet(KeyText.Identity);
        return key => KeyText.Upwards(key).LastOrDefault(units.Contains, key);

        static IEnumerable<string> Leaves(ResolvedView view) =>
            view
                .Settings.Where(static one => one.Raw.Kind != ScalarKind.EmptyObject)
                .Select(static one => one.Key)
                .Except(view.Settings.SelectMany(static one => KeyText.Upwards(one.Key).Skip(1)), KeyText.Identity);
    }

    /// <summary>
    /// Types count only if both sides can write them. A copy could otherwise turn a number into a string.
    /// </summary>
    private static bool AreEqual(
        ResolvedView source,
        IEnumerable<ResolvedSetting> wanted,
        ResolvedView target,
        IEnumerable<ResolvedSetting> present
    )
    {
        var hasTypes = HasTypes(source, wanted) && HasTypes(target, present);
        return AsWritten(wanted).SetEquals(AsWritten(present));

        static bool HasTypes(ResolvedView view, IEnumerable<ResolvedSetting> settings) =>
            settings.All(one => view.Layers.Layers[one.Raw.Layer].Head.Format.HasTypes());

        HashSet<(string, string, bool, ScalarKind)> AsWritten(IEnumerable<ResolvedSetting> settings) =>
            [
                .. settings
                    .Where(static one => one.Raw.Kind != ScalarKind.EmptyObject)
                    .Select(one =>
                        (one.Key.ToUpperInvariant(), one.Raw.Text, one.IsNull, hasTypes ? one.Raw.Kind : default)
                    ),
            ];
    }

    private Scope Require(string environment, string field)
    {
        environment = _state.Spelled(request.Application, environment);
        _state.Rights.RequireSome(request.Application, environment);
        Existence.RequireEnvironment(_state, request.Application, environment, field);
        return new(request.Application, environment);
    }

    private void Promote(ConfigPath from, ConfigPath to)
    {
        batch.RequireEdit(to);
        var start = StartOf(to);
        var (source, target) = (View(_state, from), View(_state.With([new(to, start)]), to));
        var unitOf = UnitsOf(source, target);
        var (wanted, present) = (
            source.Settings.ToLookup(one => unitOf(one.Key), KeyText.Identity),
            target.Settings.ToLookup(one => unitOf(one.Key), KeyText.Identity)
        );
        var published = SecretSealer
            .SecretsOf(to, _state.PublishedDocument(to))
            .Select(one => unitOf(one.Key))
            .ToHashSet(KeyText.Identity);
        var off = FlagsThatStayOff(to, source, target);
        var copied = new HashSet<string>(KeyText.Identity);
        List<string> nameable = [];
        List<SkippedKey> held = [];
        foreach (var unit in wanted.Concat(present).Select(static one => one.Key).Distinct(KeyText.Identity))
        {
            var both = wanted[unit].Concat(present[unit]).ToList();
            _seen.UnionWith(both.Select(static one => one.Key));
            var isNamed = both.Exists(one => _named.Includes(one.Key));
            if ((request.Keys.Count > 0 && !isNamed) || AreEqual(source, wanted[unit], target, present[unit]))
            {
                continue;
            }

            var (sourceSets, targetSets) = (Sets(source, wanted[unit], from), Sets(target, present[unit], to));
            var isMarked = both.Exists(one => _marked.Includes(one.Key));

            // The secret of the source is never decrypted. That of the target gives way only to its own name.
            var isSecret = wanted[unit].Any(HasSecret);
            var keepsSecret = (published.Contains(unit) || present[unit].Any(HasSecret)) && !_named.Names(unit);
            var stays =
                !sourceSets && !targetSets ? StayReason.Imported
                : isSecret || keepsSecret ? StayReason.Secret
                : isMarked ? StayReason.EnvironmentKey
                : !sourceSets && !isNamed ? StayReason.OnlyInTarget
                : off.Contains(unit) ? StayReason.FlagOff
                : StayReason.None;
            if (keepsSecret && sourceSets && !isSecret && !isMarked)
            {
                nameable.Add($"'{ConfigNames.Shorten(unit)}'");
            }

            if (
                stays is StayReason.Secret or StayReason.EnvironmentKey or StayReason.FlagOff
                || (stays == StayReason.Imported && wanted[unit].Any())
            )
            {
                held.Add(new(to, unit, stays));
            }

            if (stays == StayReason.None)
            {
                copied.Add(unit);
            }
            else if (stays != StayReason.Imported || to.Name == ConfigNames.DefaultName)
            {
                result.Skipped.Add(new(to, unit, stays));
            }
        }

        if (to.Name == FlagDocuments.Name)
        {
            KeepFlagsWhole(to, copied, held);
        }

        if (copied.Count > 0)
        {
            var document = DraftBatch.Naming(to, () => Copy(from, start, copied));
            RequireAudiences(from, to, document);
            RequireNoDraftOfOthers(to, copied);
            result.Put(batch, to, start, document);
        }

        if (nameable.Count > 0)
        {
            result.Notes.Add(
                $"{to} keeps its secrets at {Refusal.Some(nameable)}. "
                    + $"To replace one by the value of {from.Environment}, name its key without a group or '*'."
            );
        }

        static bool HasSecret(ResolvedSetting setting) => SecretMask.IsIn(setting.Raw.Text);

        static bool Sets(ResolvedView view, IEnumerable<ResolvedSetting> settings, ConfigPath path) =>
            settings.Any(one => view.Layers.Layers[one.Raw.Layer].Head.Path == path);
    }

    /// <summary>The switches of the flags that are off in the target, and that the request does not name.</summary>
    private HashSet<string> FlagsThatStayOff(ConfigPath to, ResolvedView source, ResolvedView target) =>
        new(
            from flag in to.Name == FlagDocuments.Name ? FlagSet.Of(target).All : []
            let key = KeyText.Join(flag.Name, "enabled")
            where !flag.IsEnabled && FlagSet.Of(source).Find(flag.Name) is { IsEnabled: true }
            where !_named.Names(flag.Name) && !_named.Names(key)
            select key,
            KeyText.Identity
        );

    private void RequireAudiences(ConfigPath from, ConfigPath to, ConfigDocument document)
    {
        if (LostAudiences.Of(_state, from, _state.With([new(to, document)]), to).FirstOrDefault() is { } flag)
        {
            throw Refusal.Invalid(
                $"The flag '{flag}' would be on for everybody in {to}, because its audience in {from} is not copied.",
                "keys",
                "Name the whole flag, or choose its audience with 'concord flag on'."
            );
        }
    }

    private void RequireNoDraftOfOthers(ConfigPath to, HashSet<string> copied)
    {
        if (force || _state.Draft(to) is not { } draft)
        {
            return;
        }

        var replaced = DocumentMerge.Colliding(copied, DraftAuthors.UnitsOf(_state, draft, batch.Author).Foreign);
        if (replaced.Count > 0)
        {
            var writers = replaced.Select(DraftParts.Finder(draft.Record)).SelectMany(static part => part.Authors);
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"This would replace what {Refusal.Some(People.Others(_state.Rights, writers, batch.Author))} "
                    + $"has drafted in {to}: {ConfigNames.Shorten(Refusal.Some(replaced))}.",
                "Promote only the other keys, or wait until that draft is published. To overwrite it, use --force.",
                "force"
            );
        }
    }

    /// <summary>A flag that is promoted without its audience would be on for everybody.</summary>
    private void KeepFlagsWhole(ConfigPath to, HashSet<string> copied, List<SkippedKey> staying)
    {
        var held = staying.ToLookup(
            static one => FlagDocuments.EntryOf(one.Key),
            static one => one.Reason,
            KeyText.Identity
        );
        foreach (var key in copied.Where(one => held.Contains(FlagDocuments.EntryOf(one))).ToList())
        {
            copied.Remove(key);
            result.Skipped.Add(new(to, key, held[FlagDocuments.EntryOf(key)].First()));
        }
    }

    private ConfigDocument Copy(ConfigPath from, ConfigDocument? target, HashSet<string> keys) =>
        SettingsCopy.Into(
            target,
            _state.PublishedDocument(from) ?? new(ConfigFormat.Properties, ""),
            from.Name,
            keys,
            _state.Checkpoint
        );

    /// <summary>The target as a publish of its present draft would leave it.</summary>
    private ConfigDocument? StartOf(ConfigPath path) =>
        _state.Draft(path) is not { } draft ? _state.PublishedDocument(path)
        : DraftRebase.Of(_state, draft) is { Collisions.Count: 0, Document: { } document } ? document
        : throw Refusal.Of(
            ConfigErrorCode.Conflict,
            $"The draft of {path} deletes it, or collides with a newer release.",
            $"Publish or discard it first: 'concord config discard {path}'."
        );

    private ResolvedView View(ConfigState state, ConfigPath path)
    {
        var view = ResolvedView.Of(state, new ViewKey(path.Application, path.Environment, [path.Name], Labels.Empty));
        view.Access.Require(_state.Rights);
        return view;
    }
}
