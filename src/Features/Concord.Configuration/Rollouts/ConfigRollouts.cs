using Concord.Admission;
using Concord.Configuration.Approvals;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Configuration.Webhooks;
using Concord.Documents.Model;

namespace Concord.Configuration.Rollouts;

public enum RolloutCommand
{
    Pause = 1,
    Resume = 2,

    /// <summary>Ends the present step without waiting for its gates.</summary>
    Promote = 3,

    /// <summary>Skips all remaining steps.</summary>
    Complete = 4,
    Abort = 5,

    /// <summary>Lets a step end that waits for a person. Its gates must still pass.</summary>
    Continue = 6,
}

/// <summary>Starts, shows and controls rollouts, with the rights of one caller.</summary>
public sealed class ConfigRollouts(
    ConfigStore store,
    ConfigReleases releases,
    ReleaseOutcomes outcomes,
    IRolloutRegistry registry,
    GateClient gates,
    FleetInstances fleet
)
{
    private const int PageDefault = 20;

    /// <summary>A record has up to some ten kilobytes.</summary>
    private const int PageMax = 200;

    /// <summary>An abort must not queue behind releases that are being validated.</summary>
    internal static UpdateOptions Moving { get; } =
        new("The rollout", ConfigLimits.PublishAttempts, WorkClass.ConfigRefresh, IsDryRun: false);

    /// <summary>Tries each remote gate first, so that a mistake in it does not look like a slow rollout.</summary>
    public async Task<ReleaseOutcome> StartAsync(
        IReadOnlyList<ReleaseTarget> targets,
        ReleaseRequest request,
        RolloutPlan plan,
        CancellationToken cancellation
    )
    {
        plan = await GateSecrets.BindAsync(store, plan, cancellation);
        request = request with { Rollout = plan };
        if (
            plan.Service.Length > 0
            && !(registry.MaySee(store.Context, plan.Service) && registry.HasInstances(plan.Service))
        )
        {
            throw RolloutPlan.Invalid(
                $"The service '{plan.Service}' has no instance that you may see.",
                "plan.service",
                "Take a name from 'concord service list'."
            );
        }

        if (plan.Gates.Count > 0)
        {
            // Only somebody who may publish can make the server send a request.
            var preview = (await releases.PublishAsync(targets, request with { DryRun = true }, cancellation)).Plan;
            store.State().Rights.RequirePublish(preview.Paths, targets);
            store.Context?.ReleasePermit();
            await GateSecrets.AuditAsync(store, plan, cancellation);
            var trial = new Rollout(
                preview.Number,
                0,
                plan,
                [.. preview.Paths.Select(static one => one.Text)],
                "",
                "",
                0
            );
            var readings = await gates.MeasureAsync(trial, new(0, default, [], []), cancellation);
            if (Array.Find(readings, static gate => gate.Verdict == GateVerdict.Error) is { } broken)
            {
                throw RolloutPlan.Invalid(
                    $"The gate '{broken.Name}' does not work: {broken.Summary}.",
                    "plan.gates",
                    "Correct its address, its headers or its query. Nothing is published."
                );
            }
        }

        return await releases.PublishAsync(targets, request, cancellation);
    }

    public async Task<Rollout> GetAsync(long release, CancellationToken cancellation)
    {
        var rollout = await store.ReadAsync(state => Visible(state.Rights, Require(state, release)), cancellation);
        return (await CountRestartsAsync([rollout], cancellation))[0];
    }

    /// <summary>
    /// Newest first. An empty name is any, and <paramref name="before"/> 0 begins with the newest. With both names, it
    /// lists all that reach the environment, also through its defaults and imports.
    /// </summary>
    public async Task<(IReadOnlyList<Rollout> Rollouts, bool More)> ListAsync(
        string application,
        string environment,
        int limit,
        long before,
        CancellationToken cancellation
    )
    {
        application = application.Length == 0 ? "" : ConfigNames.Application(application, "application");
        environment = environment.Length == 0 ? "" : ConfigNames.Environment(environment, "environment");
        limit = limit > 0 ? Math.Min(limit, PageMax) : PageDefault;
        var (page, more) = await store.ReadAsync(List, cancellation);
        return (await CountRestartsAsync(page, cancellation), more);

        (IReadOnlyList<Rollout>, bool) List(ConfigState state)
        {
            Func<ConfigPath, bool> isWanted =
                application.Length > 0 && environment.Length > 0
                    ? Reach.Of(state, application, environment).Includes
                    : IsNamed;
            var found = Before(state, before > 0 ? before : state.LastRelease().Number + 1)
                .Where(rollout => rollout.ConfigPaths().Any(path => isWanted(path) && state.Rights.MayRead(path)))
                .Take(limit + 1)
                .ToList();
            return ([.. found.Take(limit).Select(rollout => Visible(state.Rights, rollout))], found.Count > limit);
        }

        bool IsNamed(ConfigPath path) =>
            (application.Length == 0 || path.Application == application)
            && (environment.Length == 0 || Reach.AreSame(path.Environment, environment));
    }

    public async Task<Rollout> ControlAsync(
        long release,
        RolloutCommand command,
        string author,
        string reason,
        CancellationToken cancellation
    )
    {
        var actor = store.ActorOf(author);
        RequestText.CheckLength(reason, ConfigLimits.MessageCharacters, "reason");
        return (await store.UpdateAsync(Moving, Plan, cancellation)).Result;

        Update<Rollout> Plan(ConfigState state)
        {
            var (rollout, entitling) = RequireControl(state, release, command);
            var now = store.Time.GetUtcNow();
            var by = $"by {actor.Author}{(reason.Length > 0 ? $": {reason}" : ".")}";
            var next = Apply(rollout, command, by, now.ToUnixTimeMilliseconds());
            var confirmation =
                command is RolloutCommand.Resume or RolloutCommand.Continue or RolloutCommand.Promote && next.IsActive
                    ? RestoredWork.Confirmation(state, release)
                    : null;
            if (next == rollout && confirmation is null)
            {
                return new(Visible(state.Rights, rollout), null, []);
            }

            var update = TransitionEncoder.Encode(state, new(next), actor, now);
            if (confirmation is not null && update.Transaction is { } writes)
            {
                update = update with { Transaction = writes with { Success = [.. writes.Success, confirmation] } };
            }

            if (command is RolloutCommand.Promote or RolloutCommand.Complete)
            {
                var required = Protection
                    .Of(state, rollout.IsRequired ? rollout.ConfigPaths() : [])
                    .Where(static one => one.Policy.Strategy.Length > 0);
                ApprovalPolicy.RequireMaySkip(required, state.Rights, actor);
                update = update with
                {
                    Audit = new RolloutEvent(
                        "promote",
                        EventTypes.RolloutAdvanced,
                        next.IsActive ? "skips a step" : RolloutEvent.Completion(next)
                    ).ToAudit(next, actor),
                };
            }

            return update with
            {
                Result = MaySee(state.Rights, rollout.ConfigPaths())
                    ? Visible(state.Rights, update.Result)
                    : OnlyState(update.Result),
                Rights = ConfigRights.ToPublish(entitling),
            };
        }
    }

    /// <summary>What instances have done with any release, also one without a rollout.</summary>
    public async Task<DeliveryOutcome> GetOutcomeAsync(long release, CancellationToken cancellation)
    {
        var rights = await store.ReadAsync(Authorize, cancellation);
        store.Context?.ReleasePermit();
        var outcome = await outcomes.MeasureAsync(release, cancellation);
        return outcome with
        {
            Rejections = Visible(rights, outcome.Rejections),
            Lost = outcome.Pending > 0 ? 0 : await fleet.CountLostAsync(release, withRefused: outcome.Rejected == 0),
        };

        ConfigRights Authorize(ConfigState state)
        {
            RequireVisible(
                state,
                Existence.RequireRecord(state, release, "release").Items.Select(static one => one.ConfigPath)
            );
            return state.Rights;
        }
    }

    /// <summary>
    /// Instances restart after the end, which the record does not follow. Each count asks all members, so a page
    /// gets it only for its newest rollout that can have pending restarts. The others keep the count at their end.
    /// </summary>
    private async Task<IReadOnlyList<Rollout>> CountRestartsAsync(
        IReadOnlyList<Rollout> rollouts,
        CancellationToken cancellation
    )
    {
        var open = rollouts.FirstOrDefault(static one =>
            one.State == RolloutState.Completed && (one.RestartsPending > 0 || one.HasUnseenInstances)
        );
        if (open is null)
        {
            return rollouts;
        }

        store.Context?.ReleasePermit();
        try
        {
            var counted = await outcomes.CountRestartsAsync(open, cancellation);
            return [.. rollouts.Select(one => one.Release == open.Release ? counted : one)];
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.ReleasePruned)
        {
            // The views of that time are gone, so the stored count is all that is known.
            return rollouts;
        }
    }

    /// <summary>Asking for the state that a rollout has changes nothing, so such a request can be repeated.</summary>
    private static Rollout Apply(Rollout rollout, RolloutCommand command, string by, long unixMs)
    {
        if (command == RolloutCommand.Pause && rollout.IsWaiting)
        {
            // The step bakes and waits again. Otherwise the resume that belongs to this pause would approve it.
            return rollout with { BakedMs = 0, Reason = $"Paused {by}" };
        }

        return (command, rollout.State) switch
        {

            (RolloutCommand.Pause, RolloutState.Paused)
            or
            (RolloutCommand.Resume, RolloutState.Running)
            or
            (RolloutCommand.Complete, RolloutState.Completed)
            or (RolloutCommand.Abort, RolloutState.Aborted) => rollout,
            (_, RolloutState.Completed) => throw Ended(
                rollout,
                "completed",
                $"To take it back, use 'concord config revert {rollout.Release} -m REASON'."
            ),
            (_, RolloutState.Aborted) => throw Ended(rollout, "aborted", "Edit the settings, and start a new rollout."),
            (RolloutCommand.Pause, _) => rollout with { State = RolloutState.Paused, Reason = $"Paused {by}" },
            (RolloutCommand.Continue or RolloutCommand.Resume, _) when rollout.IsWaiting => RolloutController.Continue(
                rollout
            ) with
            {
                Reason = $"Continued {by}",
            },
            (RolloutCommand.Continue, RolloutState.Running) when rollout.Continued > rollout.Passed => rollout,
            (RolloutCommand.Continue, _) => throw NotWaiting(rollout),
            (RolloutCommand.Resume, _) => Succession.Forgive(rollout) with
            {
                State = RolloutState.Running,
                Reason = $"Resumed {by}",
            },
            (RolloutCommand.Abort, _) => rollout with { State = RolloutState.Aborted, Reason = $"Aborted {by}" },
            (RolloutCommand.Complete, _) => rollout with { State = RolloutState.Completed, Reason = $"Promoted {by}" },
            (RolloutCommand.Promote, _) => RolloutController.Pass(rollout) with
            {
                // A step that matches nobody has never begun.
                Steps = rollout.Passed < rollout.Steps.Count ? rollout.Steps : [.. rollout.Steps, new(unixMs, 0, 0)],
                Reason = $"Promoted {by}",
            },
            _ => throw RolloutPlan.Invalid(
                "There is no such command.",
                "command",
                "Pause, resume, continue, promote or abort."
            ),
        };
    }

    private static ConfigException Ended(Rollout rollout, string how, string remedy) =>
        new(
            new ConfigError(ConfigErrorCode.Conflict, $"Rollout {rollout.Release} is {how} already.", "release", remedy)
        );

    private static ConfigException NotWaiting(Rollout rollout)
    {
        var remedy = rollout switch
        {
            { State: RolloutState.Paused } => $"It is paused. Use 'concord rollout resume {rollout.Release}'.",
            { NeedsPerson: true } => $"Its gates must first pass for {rollout.Plan.BakeMs / 1000} s. Try again then.",
            _ => "The step ends by itself when its gates have passed for the bake time.",
        };
        return new(
            new ConfigError(
                ConfigErrorCode.Conflict,
                $"Rollout {rollout.Release} does not wait for a person now.",
                "release",
                remedy
            )
        );
    }

    private static IEnumerable<Rollout> Before(ConfigState state, long release)
    {
        while (state.Newest(new(RolloutKeys.Record(0), RolloutKeys.Record(release)), PageMax) is [_, ..] page)
        {
            foreach (var item in page)
            {
                yield return state.Rollout(release = ConfigKeys.NumberOf(item))!;
            }
        }
    }

    internal static Rollout Require(ConfigState state, long release)
    {
        var rollout = state.Rollout(release)
            ?? throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownRelease,
                    $"There is no rollout {release}.",
                    "release",
                    "Take a number from 'concord rollout list'."
                )
            );
        RequireVisible(state, rollout.ConfigPaths());
        return rollout;
    }

    /// <summary>
    /// Whoever may publish what a rollout blocks may abort it. Otherwise it could prevent another team's rollback.
    /// </summary>
    /// <returns>The rollout, and the configurations whose right to publish allows the command.</returns>
    private static (Rollout Rollout, IEnumerable<ConfigPath> Entitling) RequireControl(
        ConfigState state,
        long release,
        RolloutCommand command
    )
    {
        if (
            command == RolloutCommand.Abort
            && BlockedBy(state, release).Where(state.Rights.MayPublish).Take(1).ToList() is [_] blocked
        )
        {
            return (state.Rollout(release)!, blocked);
        }

        var rollout = Require(state, release);
        state.Rights.RequirePublish(rollout.ConfigPaths(), []);
        return (rollout, rollout.ConfigPaths());
    }

    private static IEnumerable<ConfigPath> BlockedBy(ConfigState state, long release) =>
        state
            .SourcesOf(release)
            .SelectMany(scope =>
                state
                    .Heads(scope.Application, scope.Environment)
                    .Select(static head => head.Path)
                    .Prepend(new(scope.Application, scope.Environment, ConfigNames.DefaultName, Labels.Empty))
            );

    private static bool MaySee(ConfigRights rights, IEnumerable<ConfigPath> paths) =>
        paths.Any(path => rights.MayRead(path) || rights.MayPublish(path));

    /// <summary>All that somebody learns who aborts a rollout without the right to see it.</summary>
    private static Rollout OnlyState(Rollout rollout) =>
        new(rollout.Release, 0, new([], 0, 0, 0, "", []), [], "", "", 0)
        {
            State = rollout.State,
            RevertedBy = rollout.RevertedBy,
        };

    private static void RequireVisible(ConfigState state, IEnumerable<ConfigPath> paths)
    {
        if (!MaySee(state.Rights, paths))
        {
            throw ConfigRights.Refused(Mvcc.StoreError.PermissionDenied);
        }
    }

    /// <summary>The path and the query of a gate's URL may hold a token.</summary>
    private Rollout Visible(ConfigRights rights, Rollout rollout) =>
        rollout with
        {
            Paths = [.. rollout.ConfigPaths().Where(rights.MayRead).Select(static path => path.Text)],
            Gates = [.. rollout.Gates.Select(gate => gate with { Findings = Visible(rights, gate.Findings) })],
            Plan = rollout.Plan with
            {
                Gates =
                [
                    .. rollout.Plan.Gates.Select(static gate =>
                        gate with
                        {
                            Url = new Uri(gate.Url).GetLeftPart(UriPartial.Authority),
                            Headers = null,
                        }
                    ),
                ],
            },
        };

    internal static Finding Visible(ConfigRights rights, Finding finding) =>
        finding.Sources.All(source => rights.MayRead(ConfigPath.Parse(source)))
            ? finding
            : new("an instance", InstanceStatus.Hidden, []);

    private List<Finding> Visible(ConfigRights rights, IReadOnlyList<Finding> findings) =>
        [
            .. findings.Select(one =>
                one.Service is { } service && !registry.MaySee(store.Context, service)
                    ? new Finding("an instance", "(hidden: you may not see this service)", [])
                    : Visible(rights, one)
            ),
        ];
}
