using Concord.Configuration.Drafts;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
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

    /// <summary>Says that the application or environment is new, and may be misspelt.</summary>
    public string? NameWarning { get; init; }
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

        if (request.Draft)
        {
            // Every draft announces new names in its notes.
            return await DraftAsync(path, request, cancellation);
        }

        var warning = await FlagEnvironment.WarningAsync(releases, path, cancellation);
        FlagOutcome outcome;
        try
        {
            outcome = await PublishOrAbortAsync(path, request, cancellation);
        }
        catch (ConfigException e) when (warning is not null)
        {
            // The misspelt name is the likely cause of a missing flag, and no reason to request a review.
            throw new ConfigException(e.Error with { Message = $"{e.Error.Message} {warning}" }, e);
        }

        if (warning is not null && outcome.Release is { } release)
        {
            outcome = outcome with { Release = release with { Notes = [warning, .. release.Notes] } };
        }

        return outcome with
        {
            NameWarning = warning,
        };
    }

    private static bool TurnsOff(ChangeFlagRequest request) =>
        request is { Fields: ["enabled"], Flag.Enabled: false, Remove: false };

    /// <summary>A kill switch waits for nothing. A rollout that holds the flag is what it has to stop.</summary>
    private async Task<FlagOutcome> PublishOrAbortAsync(
        ConfigPath path,
        ChangeFlagRequest request,
        CancellationToken cancellation
    )
    {
        List<long> aborted = [];
        while (true)
        {
            try
            {
                return await PublishAsync(path, request, cancellation) with { AbortedRollouts = aborted };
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
        CancellationToken cancellation
    )
    {
        FlagOutcome? outcome = null;
        string[] warnings = [];
        var message = string.IsNullOrWhiteSpace(request.Message) ? Describe(request) : request.Message;
        try
        {
            var release = await releases.ReleaseAsync(
                (state, _, actor) => Plan(state, state.Spelled(path), actor),
                [new(path.Application, path.Environment, path.Name, path.Selector, null)],
                new(request.Author, message, request.DryRun)
                {
                    Emergency = request.Emergency,
                    WithPreview = request.DryRun,
                    IsKillSwitch = TurnsOff(request),
                },
                cancellation
            );
            return outcome! with { Release = release with { Notes = [.. release.Notes, .. warnings] } };
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.NothingToPublish && warnings.Length == 0)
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
            var head = state.Head(spelled);
            var before = head is null ? null : state.Document(head);
            RequireSameForCanaries(state, spelled, request);
            (var after, outcome) = Edit(state, spelled, before, request);
            var turnsOff = request.Fields.Contains("enabled") && !request.Flag.Enabled && !spelled.IsOverlay;
            warnings = turnsOff ? [.. Overrides(state.With([new(spelled, after)]), spelled, request.Flag.Name)] : [];
            return after == before
                ? throw NothingToPublish.Error(string.Join(' ', warnings), "Turn it off there too.")
                : new(actor, ChangeKind.Publish, [new(spelled, head?.Release ?? 0, before, after)])
                {
                    EditsFlag = true,
                    TurnsFlagOff = TurnsOff(request) && !outcome.IsCreated,
                };
        }
    }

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
                    ? ViewsWithFlagOn(canaries, path, name).Any(key => FlagIn(state, key) is not { IsEnabled: true })
                    : $"{FlagIn(canaries, own)?.Node.ToJson()}" != $"{FlagIn(state, own)?.Node.ToJson()}"
            )
            {
                throw RolloutPolicy.Busy(rollout, ", and it changes this flag too");
            }
        }

        Flag? FlagIn(ConfigState side, ViewKey key) => FlagSet.Of(ResolvedView.Of(side, key)).Find(name);
    }

    /// <summary>Names the overlays and environments that keep a flag on although this document turns it off.</summary>
    private static IEnumerable<string> Overrides(ConfigState state, ConfigPath path, string name) =>
        ViewsWithFlagOn(state, path, name).Select(key => $"'{name}' stays on in {ReachedViews.NameOf(key)}.");

    /// <summary>Among the views that have this document as a layer.</summary>
    private static IEnumerable<ViewKey> ViewsWithFlagOn(ConfigState state, ConfigPath path, string name) =>
        from environment in path.Environment == ConfigNames.DefaultEnvironment
            ? state
                .PublishedEnvironments(path.Application)
                .Append(path.Environment)
                .Union(
                    state
                        .StagedPaths()
                        .Where(one => one.Application == path.Application)
                        .Select(static one => one.Environment)
                )
            : [path.Environment]
        let plain = FlagSet.KeyOf(path with { Environment = environment })
        from labels in path.IsOverlay
            ? [path.Selector]
            : ViewLayers.Of(state, plain).Selectors.Distinct().Prepend(Labels.Empty)
        let view = ResolvedView.Of(state, plain.With(labels))
        where view.Access.IsGrantedTo(state.Rights) && FlagSet.Of(view).Find(name) is { IsEnabled: true }
        select view.Key;

    private async Task<FlagOutcome> DraftAsync(
        ConfigPath path,
        ChangeFlagRequest request,
        CancellationToken cancellation
    )
    {
        FlagOutcome? outcome = null;
        var draft = await drafts.RewriteAsync(path, Rewrite, request.Author, request.DryRun, cancellation);
        return outcome! with { Draft = draft };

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
