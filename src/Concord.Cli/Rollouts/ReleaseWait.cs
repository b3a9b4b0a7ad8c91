using System.CommandLine;
using System.Diagnostics;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;
using Grpc.Core;

namespace Concord.Cli.Rollouts;

/// <summary><c>--wait</c> follows a release until the instances have answered and their watch times end.</summary>
internal sealed class ReleaseWait
{
    /// <summary>An instance that only moves to another member is back within this time.</summary>
    private static readonly TimeSpan ReturnTime = TimeSpan.FromSeconds(10);

    private readonly Option<bool> _wait = new("--wait")
    {
        Description = "Wait until the instances have applied it. Exits with 1 if one rejects it, 5 if one is lost",
    };

    private readonly Option<TimeSpan?> _timeout = TimeOption.Create(
        "--wait-timeout",
        "How long --wait waits for the instances before it exits with 5. The --watch-time of programs under "
            + "'concord run' is added to it. Default: 30s"
    );

    public void AddTo(Command command)
    {
        command.Add(_wait);
        command.Add(_timeout);
    }

    public bool IsSet(Invocation call) => call.Get(_wait);

    /// <summary>Follows a release that the command has printed already, also if it is a rollout.</summary>
    public async Task<ExitCode> AfterAsync(Invocation call, long release, CancellationToken stop)
    {
        // The standard output has its JSON document.
        var screen = call.WantsJson ? call.ErrorScreen : call.Screen;
        try
        {
            await call.Client.Rollouts.GetAsync(release, stop);
        }
        catch (ConcordServerException plain) when (plain.Code == "unknown_release")
        {
            var outcome = await FollowAsync(call, release, stop);
            Write(screen, release, outcome);
            return await ExitAsync(call, release, outcome, stop);
        }

        return await RolloutWait.RunAsync(call, release, rollout => RolloutReport.Summary(screen, rollout), stop);
    }

    /// <summary>
    /// Prints the release, and then its outcome if that was asked for. JSON has both in one document.
    /// </summary>
    public async Task<ExitCode> ReportAsync(Invocation call, PublishResult result, string done, CancellationToken stop)
    {
        var waits = call.Get(_wait) && !result.DryRun;
        if (!waits || !call.WantsJson)
        {
            PublishReport.Write(call, result, done);
        }

        if (!waits)
        {
            return ExitCode.Ok;
        }

        var outcome = await FollowAsync(call, result.Release, stop);
        if (call.WantsJson)
        {
            PublishReport.Write(call, result, done, outcome);
        }
        else
        {
            Write(call.Screen, result.Release, outcome);
        }

        return await ExitAsync(call, result.Release, outcome, stop);
    }

    public static bool IsRejected(ReleaseUptake outcome) => outcome.Rejected + outcome.RejectedLater > 0;

    private static async Task<ExitCode> ExitAsync(
        Invocation call,
        long release,
        ReleaseUptake outcome,
        CancellationToken stop
    )
    {
        if (outcome is { Pending: 0, Lost: 0 } && !IsRejected(outcome))
        {
            await WarnOfAbsentAsync(call, release, stop);
        }

        return IsRejected(outcome) ? ExitCode.Failure
            : IsSettled(outcome) && outcome.Lost == 0 ? ExitCode.Ok
            : ExitCode.Unavailable;
    }

    private async Task<ReleaseUptake> FollowAsync(Invocation call, long release, CancellationToken stop)
    {
        var (started, limit) = (call.Host.Time.GetTimestamp(), call.Get(_timeout) ?? TimeSpan.FromSeconds(30));
        var shown = "";
        long? lostSince = null;
        try
        {
            await foreach (
                var outcome in Polling.EachAsync(call, () => call.Client.Rollouts.GetOutcomeAsync(release, stop), stop)
            )
            {
                lostSince = outcome.Lost == 0 ? null : lostSince ?? call.Host.Time.GetTimestamp();
                var mayReturn = lostSince is { } since && call.Host.Time.GetElapsedTime(since) < ReturnTime;
                if (IsSettled(outcome) && outcome.Watched > 0 && !IsRejected(outcome))
                {
                    // Each program ends its watch time itself, so the limit does not count it.
                    started = call.Host.Time.GetTimestamp();
                }
                else if ((IsSettled(outcome) && !mayReturn) || call.Host.Time.GetElapsedTime(started) >= limit)
                {
                    return outcome;
                }

                if (Counts(outcome) is var line && line != shown)
                {
                    call.ErrorScreen.Line(Ink.Dim($"  {shown = line}"));
                }
            }
        }
        catch (ConcordException error)
        {
            throw new CommandException(
                ExitCode.Unavailable,
                $"Release {release} is published, but its outcome is not known: {error.Message}",
                "See 'concord config instances'."
            );
        }

        throw new UnreachableException();
    }

    /// <summary>An instance that was lost before the release fails no deployment, but may still be running.</summary>
    private static async Task WarnOfAbsentAsync(Invocation call, long release, CancellationToken stop)
    {
        try
        {
            var fleet = await new Protocol.V1.Overview.OverviewClient(call.Client.Invoker).ListFleetAsync(
                new() { Release = release, Limit = 1 },
                cancellationToken: stop
            );
            if (fleet.Counts.Lost + fleet.Counts.Refused is > 0 and var absent)
            {
                PublishReport.Warn(
                    call,
                    [$"Lost or refused before this release: {absent}. See 'concord config instances --behind'."]
                );
            }
        }
        catch (ConcordException error)
        {
            // Agents lack the method. The outcome is known, so the command has not failed.
            var isAgent = error is ConcordServerException { Status: StatusCode.Unimplemented };
            PublishReport.Warn(call, isAgent ? [] : [$"The lost instances are not known: {error.Message}"]);
        }
    }

    private static bool IsSettled(ReleaseUptake outcome) => outcome is { Pending: 0, Silent.Count: 0 };

    public static void Write(Screen screen, long release, ReleaseUptake outcome)
    {
        if (outcome.Rejected > 0)
        {
            screen.Line(new Ink($"Release {release} was rejected", Palette.Problem), $": {Counts(outcome)}.");
            RolloutReport.Reasons(screen, outcome.Rejections);
            screen.Line(
                "It is still published. "
                    + $"Correct it, or take it back with 'concord config revert {release} -m REASON'."
            );
            screen.Hint("If the cause was temporary:  concord config retry APP/ENV");
        }
        else if (outcome.RejectedLater > 0)
        {
            screen.Line(new Ink("A later release was rejected", Palette.Problem), $": {Counts(outcome)}.");
            screen.Hint("See why:  concord config instances --behind");
        }
        else if (!IsSettled(outcome))
        {
            screen.Line(new Ink("The wait has timed out", Palette.Warning), $": {Counts(outcome)}.");
        }
        else if (outcome.Lost > 0)
        {
            screen.Line(new Ink("Not every instance has got it", Palette.Warning), $": {Counts(outcome)}.");
            screen.Hint("See which:  concord config instances --behind");
        }
        else
        {
            screen.Line(
                outcome is { Applied: 0, Delivered: 0, Superseded: 0 }
                    ? "It changes the settings of no connected instance."
                    : $"Instances: {Counts(outcome)}."
            );
        }
    }

    public static string Counts(ReleaseUptake outcome)
    {
        (int Count, string What)[] counts =
        [
            (outcome.Rejected, "rejected"),
            (outcome.RejectedLater, "rejected a later release"),
            (outcome.Pending, "pending"),
            (outcome.Watched, "within the watch time"),
            (outcome.RestartPending, "restart pending"),
            (outcome.Lost, "lost"),
            (outcome.Delivered, "delivered without a report"),
            (outcome.Superseded, "on a later release"),
        ];
        var parts = counts.Where(static one => one.Count > 0).Select(static one => $"{one.Count} {one.What}");
        var silent = outcome.Silent.Select(static member => $"no answer from member {Visible.Of(member)}");
        return string.Join(", ", [$"{outcome.Applied - outcome.RestartPending} applied", .. parts, .. silent]);
    }
}
