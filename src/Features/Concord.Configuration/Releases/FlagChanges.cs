using Concord.Configuration.Drafts;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases;

/// <summary>The result of a change. It has neither a release nor a draft if nothing had to change.</summary>
/// <param name="Flag">Null if the flag no longer exists.</param>
public sealed record FlagOutcome(Flag? Flag, bool IsCreated, ReleaseOutcome? Release = null, StoredDraft? Draft = null)
{
    /// <summary>The rollouts that had to end, so that the flag is off for their canaries too.</summary>
    public IReadOnlyList<long> AbortedRollouts { get; init; } = [];

    /// <summary>The overlays in which the flag is turned off too.</summary>
    public IReadOnlyList<ConfigPath> Overlays { get; init; } = [];

    /// <summary>Set if somebody keeps a flag that was to be off. The release is made all the same.</summary>
    public ConfigError? StaysOn { get; init; }
}

/// <summary>
/// Changes one flag. Its release starts from the published document, so switching a flag off neither publishes the
/// drafts of others nor waits for them.
/// </summary>
public sealed class FlagChanges(ConfigDrafts drafts, ConfigReleases releases)
{
    private const int NameCharacters = 128;

    /// <summary>
    /// Aborts a rollout for a reason. Without it, a rollout that changes a flag blocks turning it off.
    /// </summary>
    public Func<long, string, Task>? AbortRollout { get; init; }

    public async Task<FlagOutcome> ApplyAsync(
        ConfigPath path,
        ChangeFlagRequest request,
        CancellationToken cancellation
    )
    {
        if (request.Flag is not { Name.Length: > 0 and <= NameCharacters })
        {
            throw Refusal.Invalid(
                "The flag has no usable name.",
                "flag.name",
                $"Use 1 to {NameCharacters} characters."
            );
        }

        if (request is { Fields.Count: 0, Create: false, Remove: false })
        {
            throw Refusal.Invalid(
                "The request changes no field of the flag.",
                "fields",
                "Name one, such as \"enabled\"."
            );
        }

        if (request.Draft)
        {
            // A draft reaches nobody, and announces new names in its notes.
            return await DraftAsync(path, request, cancellation);
        }

        await FlagEnvironment.RequireAsync(releases, path, Disables(request), cancellation);
        List<string> places = [];
        var outcome = await PublishOrAbortAsync(path, request, places, cancellation);
        if (!Disables(request))
        {
            return outcome;
        }

        // The release is committed, so the census delays nothing.
        if (await releases.Pipeline.TakeCensusAsync(releases.Store) is { } fleet)
        {
            places.AddRange(await releases.Store.ReadAsync(state => Missed(state, fleet), cancellation));
        }

        return outcome with
        {
            StaysOn = StaysOn(request, outcome, places),
        };

        List<string> Missed(ConfigState state, InstanceCensus census)
        {
            var off = new FlagOff(state.Spelled(path), request.Flag.Name);
            return [.. off.Instances(state, census), .. off.Unselected(census)];
        }
    }

    private static ConfigError? StaysOn(ChangeFlagRequest request, FlagOutcome outcome, List<string> places)
    {
        var (stays, name) = (request.DryRun ? "would stay" : "stays", request.Flag.Name);
        var (problem, remedy) =
            places.Count > 0
                ? (
                    $"'{name}' {stays} on {Refusal.Some(places)}.",
                    "Turn it off in each of these places. An instance that is locked out or on a fixed release keeps "
                        + "its flags until it follows the newest release: see 'concord config instances'."
                )
            : outcome.Flag?.TrueWhileOff is { } variant
                ? ($"'{name}' {stays} true, because everybody gets the variant '{variant}'.", FlagValidator.OffRemedy)
            : default;
        var done =
            (outcome.AbortedRollouts.Count > 0 ? $"Rollout {Refusal.Some(outcome.AbortedRollouts)} is aborted. " : "")
            + (outcome.Release is { } made && !request.DryRun ? $"Release {made.Plan.Number} is published, but " : "");
        return problem is null ? null : new(ConfigErrorCode.FlagStaysOn, done + problem, "flag", remedy);
    }

    private static bool Disables(ChangeFlagRequest request) =>
        request is { Flag.Enabled: false, Remove: false } && request.Fields.Contains("enabled");

    private static bool TurnsOff(ChangeFlagRequest request) => Disables(request) && request.Fields.Count == 1;

    /// <summary>A kill switch waits for nothing. A rollout that holds the flag is what it has to stop.</summary>
    /// <param name="places">Gets the places in which a flag that is turned off stays on.</param>
    private async Task<FlagOutcome> PublishOrAbortAsync(
        ConfigPath path,
        ChangeFlagRequest request,
        List<string> places,
        CancellationToken cancellation
    )
    {
        List<long> aborted = [];
        while (true)
        {
            try
            {
                return await PublishAsync(path, request, places, cancellation) with { AbortedRollouts = aborted };
            }
            catch (ConfigException e) when (e.InnerException is HeldByRolloutException held && MayAbort(held.Release))
            {
                await AbortRollout!(held.Release, $"The flag {request.Flag.Name} is turned off.");
                aborted.Add(held.Release);
            }
            catch (ConfigException e) when (aborted.Count > 0 && e.Error.Code == ConfigErrorCode.UnknownKey)
            {
                // Only the canaries had the flag.
                return new(null, IsCreated: false) { AbortedRollouts = aborted };
            }
        }

        bool MayAbort(long rollout) =>
            TurnsOff(request) && !request.DryRun && AbortRollout is not null && !aborted.Contains(rollout);
    }

    private async Task<FlagOutcome> PublishAsync(
        ConfigPath path,
        ChangeFlagRequest request,
        List<string> places,
        CancellationToken cancellation
    )
    {
        FlagOutcome? outcome = null;
        string[] notes = [];
        var message = string.IsNullOrWhiteSpace(request.Message) ? Describe(request) : request.Message;
        try
        {
            var release = await releases.ReleaseAsync(
                (state, _, actor) => Plan(state, state.Spelled(path), actor),
                [new(path.Application, path.Environment, path.Name, path.Selector, null)],
                new(request.Author, message, request.DryRun)
                {
                    Emergency = request.Emergency,
                    Confirmed = Confirmations.Of(request.Confirm),
                    WithPreview = request.DryRun,
                    IsKillSwitch = TurnsOff(request),
                },
                cancellation
            );
            return outcome! with { Release = release with { Notes = [.. release.Notes, .. notes] } };
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.NothingToPublish)
        {
            return outcome!;
        }
        catch (ConfigException e) when (NeedsDraft(e.Error))
        {
            throw new ConfigException(
                e.Error with
                {
                    Remedy = $"Save the change as a draft (--draft). {e.Error.Remedy}",
                },
                e
            );
        }

        ChangeSet Plan(ConfigState state, ConfigPath spelled, Actor actor)
        {
            state.Rights.RequireEdit(spelled);
            ConfigDrafts.CheckEnvironmentLimit(state, spelled, drafts.EnvironmentsMax);
            places.Clear();
            RequireSameForCanaries(state, spelled, request);
            (var planned, outcome) = EditAll(state, spelled, request, state.Rights.MayPublish);
            var off = new FlagOff(spelled, request.Flag.Name);
            if (Disables(request))
            {
                places.AddRange(off.Places(state.With(planned)));
            }
            else if (request.Fields.Contains("enabled"))
            {
                var kept = off.OverlaysWithFlagOff(state.With(planned)).ToList();
                notes = kept.Count == 0 ? [] : [$"Overlays keep '{request.Flag.Name}' off: {Refusal.Some(kept)}."];
            }

            List<DocumentChange> changes =
            [
                .. from one in planned.OrderBy(static one => one.Path.Text, StringComparer.Ordinal)
                let before = state.PublishedDocument(one.Path)
                where before != one.Document
                select new DocumentChange(one.Path, state.Head(one.Path)?.Release ?? 0, before, one.Document),
            ];
            return changes.Count == 0
                ? throw NothingToPublish.Error("The flag is like this already.", "No action is needed.")
                : new(actor, ChangeKind.Publish, changes)
                {
                    EditsFlag = true,
                    TurnsFlagOff = TurnsOff(request) && !outcome.IsCreated,
                };
        }
    }

    /// <summary>Edits the published document. A flag that goes off does so in the overlays above it too.</summary>
    /// <param name="mayWrite">An overlay that the caller may not write does not keep the others on.</param>
    private static (List<PlannedChange> Changes, FlagOutcome Outcome) EditAll(
        ConfigState state,
        ConfigPath path,
        ChangeFlagRequest request,
        Func<ConfigPath, bool> mayWrite
    )
    {
        var name = request.Flag.Name;
        var overlays = Disables(request) ? new FlagOff(path, name).Overlays(state).ToList() : [];
        List<PlannedChange> changes = [];
        FlagOutcome outcome;
        if (
            TurnsOff(request)
            && !request.Create
            && FlagIn(state, FlagSet.KeyOf(path)) is null
            && overlays.Find(one => FlagIn(state, FlagSet.KeyOf(one)) is not null) is { } only
        )
        {
            // Only overlays have the flag.
            outcome = Edit(state, only, state.PublishedDocument(only), request).Outcome;
        }
        else
        {
            (var document, outcome) = Edit(state, path, state.PublishedDocument(path), request);
            changes.Add(new(path, document));
        }

        foreach (var overlay in overlays.Where(one => state.Rights.MayEdit(one) && mayWrite(one)))
        {
            if (FlagIn(state.With(changes), FlagSet.KeyOf(overlay)) is { IsEnabled: true } flag)
            {
                changes.Add(new(overlay, TurnedOff(state, state.PublishedDocument(overlay), flag.Name)));
            }
        }

        return (changes, outcome with { Overlays = [.. changes.Select(static one => one.Path).Except([path])] });

        Flag? FlagIn(ConfigState side, ViewKey key) => FlagSet.Of(ResolvedView.Of(side, key)).Find(name);
    }

    private static ConfigDocument TurnedOff(ConfigState state, ConfigDocument? document, string name) =>
        FlagWriter.Put(
            document ?? new(ConfigFormat.Json, ""),
            name,
            FlagNodes.Scalar("enabled", "false", ScalarKind.Boolean),
            state.Checkpoint
        );

    /// <summary>Canaries may have the flag on or off although the published one needs no change.</summary>
    private static void RequireSameForCanaries(ConfigState state, ConfigPath path, ChangeFlagRequest request)
    {
        var (own, name) = (FlagSet.KeyOf(path), request.Flag.Name);
        ViewLayers.Of(state, own).Access.Require(state.Rights);
        foreach (var rollout in state.ActiveRollouts())
        {
            var canaries = state.ForCanaries(rollout);
            if (
                TurnsOff(request)
                    ? new FlagOff(path, name)
                        .ViewsWithFlagOn(canaries)
                        .Any(view =>
                            view.Access.IsGrantedTo(state.Rights) && FlagIn(state, view.Key) is not { IsEnabled: true }
                        )
                    : $"{FlagIn(canaries, own)?.Node.ToJson()}" != $"{FlagIn(state, own)?.Node.ToJson()}"
            )
            {
                throw RolloutPolicy.Busy(rollout, ", and it changes this flag too");
            }
        }

        Flag? FlagIn(ConfigState side, ViewKey key) => FlagSet.Of(ResolvedView.Of(side, key)).Find(name);
    }

    private async Task<FlagOutcome> DraftAsync(
        ConfigPath path,
        ChangeFlagRequest request,
        CancellationToken cancellation
    )
    {
        FlagOutcome? outcome = null;
        var draft = await drafts.RewriteAsync(path, Rewrite, request.Author, request.DryRun, cancellation);
        var overlays = Disables(request) ? await releases.Store.ReadAsync(Overlays, cancellation) : [];
        foreach (var overlay in overlays)
        {
            await drafts.RewriteAsync(
                overlay,
                (state, start) => TurnedOff(state, start, outcome!.Flag!.Name),
                request.Author,
                request.DryRun,
                cancellation
            );
        }

        return outcome! with
        {
            Draft = draft,
            Overlays = overlays,
        };

        IReadOnlyList<ConfigPath> Overlays(ConfigState state)
        {
            // The flag may exist only in the draft.
            var published = new ChangeFlagRequest(request) { Draft = false, Create = true };
            return EditAll(state, state.Spelled(path), published, state.Rights.MayReadDraft).Outcome.Overlays;
        }

        ConfigDocument Rewrite(ConfigState state, ConfigDocument? start)
        {
            (var document, outcome) = Edit(state, state.Spelled(path), start, request);
            return document ?? throw NothingToPublish.Error("The change sets nothing.", "Name a field to set.");
        }
    }

    private static (ConfigDocument? Document, FlagOutcome Outcome) Edit(
        ConfigState state,
        ConfigPath path,
        ConfigDocument? document,
        ChangeFlagRequest request
    )
    {
        var name = request.Flag.Name;
        var published = ResolvedView.Of(state, FlagSet.KeyOf(path));
        published.Access.Require(state.Rights);
        if (
            request.IfVersion.Length > 0
            && request.IfVersion != FlagSummary.Of(FlagSet.Of(published).Require(name)).Version
        )
        {
            throw Refusal.Of(
                ConfigErrorCode.Conflict,
                $"Somebody has changed the flag '{name}' since you read it.",
                "Read it again, and repeat your change."
            );
        }

        var view = request.Draft ? ViewOf(document) : published;
        var before = request is { Create: true, Remove: false }
            ? FlagSet.Of(view).Find(name)
            : FlagSet.Of(view).Require(name);
        name = before?.Name ?? NewName(name, FlagSet.Of(view));
        if (request.Remove)
        {
            var own = document?.Parse(path.Name).At(name)
                ?? throw Refusal.Invalid(
                    $"'{name}' is inherited from {before!.Source}.",
                    "flag",
                    "Delete it there, or turn it off here."
                );
            document = FlagWriter.Remove(document!, own, state.Checkpoint);
        }
        else
        {
            var present = before is null ? null : view.Tree.At(name)!.Copy(name, static (_, value) => value);
            foreach (var part in new FlagEdit(present, request.Flag, request.Fields).Writes())
            {
                document = FlagWriter.Put(document ?? new(ConfigFormat.Json, ""), name, part, state.Checkpoint);
            }
        }

        // An invalid flag can always be switched off.
        var after = FlagSet.Of(ViewOf(document)).Find(name);
        if (FlagValidator.NewlyTrueWhileOff(after, () => before) is { } refusal)
        {
            throw Refusal.Invalid(refusal, "flag.default_variant", FlagValidator.OffRemedy);
        }

        return after is { Problem: { } problem, HasSecrets: false } && (after.IsEnabled || before?.Problem is null)
            ? throw Refusal.Invalid(
                $"The flag '{name}' would be invalid: {problem}",
                "flag",
                "Correct the change, or the document."
            )
            : (document, new(after, IsCreated: before is null));

        ResolvedView ViewOf(ConfigDocument? planned) =>
            ResolvedView.Of(state.With([new(path, planned)]), FlagSet.KeyOf(path));
    }

    /// <summary>OFREP's clients put the name into a path, some of them without escaping it.</summary>
    private static string NewName(string name, FlagSet flags) =>
        flags.Ignored.Contains(name, KeyText.Identity)
            ? throw Refusal.Invalid(
                $"'{name}' is an ordinary setting, not a flag.",
                "flag.name",
                "Choose another name, or change it with 'concord config put'."
            )
        : char.IsLetter(name[0]) && name.All(static c => char.IsLetterOrDigit(c) || c is '.' or '_' or '-') ? name
        : throw Refusal.Invalid(
            $"'{ConfigNames.Shorten(name)}' cannot name a flag.",
            "flag.name",
            "Use letters, digits, '.', '_' and '-', beginning with a letter."
        );

    /// <summary>The remedies of these errors assume a draft. An editor who may not publish gets one of them.</summary>
    private static bool NeedsDraft(ConfigError error) =>
        error.Code is ConfigErrorCode.ReviewRequired or ConfigErrorCode.RolloutRequired
        || error.Remedy.Contains("concord review request", StringComparison.Ordinal);

    private static string Describe(ChangeFlagRequest request) =>
        request.Remove ? $"Delete the flag {request.Flag.Name}"
        : request.Fields.Contains("enabled")
            ? $"Turn the flag {request.Flag.Name} {(request.Flag.Enabled ? "on" : "off")}"
        : $"Set the flag {request.Flag.Name}";
}
