using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Cli.Rollouts;
using Concord.Client.Approvals;

namespace Concord.Cli.Approvals;

internal static class ReviewPrinter
{
    /// <param name="isFull">Also print the change and the timeline.</param>
    public static ExitCode Write(Invocation call, ReviewDetails details, bool isFull)
    {
        var (review, screen) = (details.Review, call.Screen);
        if (call.WantsJson)
        {
            call.WriteJson(details, OutputJson.Pretty.ReviewDetails);
            ImpactReport.Write(call, details.Impact, details.Warnings);
            return ExitCode.Ok;
        }

        screen.Line(
            Ink.Strong($"Review {review.Number}"),
            " is ",
            State(review),
            review.Release is { } release ? $" as release {release}: " : ": ",
            Subject(review)
        );
        foreach (var line in Conditions(review, call.Host.Time).Distinct())
        {
            screen.Line(Visible.Of(line));
        }

        if (isFull && details.Change is { } change)
        {
            screen.Line();
            ChangeList.Write(screen, change.Diff);
            if (change.Preview is { } preview)
            {
                PreviewReport.Write(screen, preview);
            }
        }

        if (isFull && details.Timeline.Count > 1)
        {
            screen.Line();
            foreach (var entry in details.Timeline)
            {
                screen.Line(
                    Ink.Dim(Moment.Local(entry.Time, call.Host.Time)),
                    $"  {Visible.Author(entry.Author)} {entry.Step}",
                    new Ink(entry.IsVoid ? " an earlier version" : "", Palette.Warning),
                    entry.Comment.Length > 0 ? $": {Visible.Of(entry.Comment)}" : ""
                );
            }
        }

        ImpactReport.Write(call, details.Impact, details.Warnings);
        var strategy = review is { State: "ready", Strategy: null } ? ImpactReport.StrategyFor(details.Impact) : null;
        var next =
            review.State == "ready" ? "publish"
            : review.State == "waiting" && isFull ? "approve"
            : null;
        if (next is not null)
        {
            screen.Line(
                Ink.Dim(
                    $"To {next} it:  concord review {next} {review.Number}"
                        + (strategy is null ? "" : $" --strategy {strategy}")
                        + (isFull ? $" --plan {details.Change?.Plan}" : "")
                )
            );
        }

        return ExitCode.Ok;
    }

    public static Ink State(Review review) =>
        new(
            review.State,
            review.State switch
            {
                "waiting" => Palette.Changed,
                "blocked" or "rejected" => Palette.Removed,
                "withdrawn" => Palette.Dim,
                _ => Palette.Added,
            }
        );

    public static string Subject(Review review) =>
        Visible.Of(review.RollbackTo is { } to ? $"{review.Message} (back to {to})" : review.Message);

    private static IEnumerable<string> Conditions(Review review, TimeProvider clock) =>
        review
            .Approvals.Select(static one =>
                $"{one.Environment} has {one.ApprovedBy.Count} of {one.Required} approvals"
                + (one.ApprovedBy.Count > 0 ? $" ({string.Join(", ", one.ApprovedBy)})." : ".")
                + (
                    one.ApprovedBy.Count < one.Required && one.Approvers.Count > 0
                        ? $" Ask {string.Join(", ", one.Approvers)}."
                        : ""
                )
            )
            .Concat([
                review.Problem,
                review.Freeze,
                review.IsRollout ? $"To follow its rollout:  concord rollout status {review.Release} --wait" : null,
                review.Strategy is { } strategy
                    ? "It is rolled out with the strategy "
                        + $"{RolloutSettingsArguments.Describe(strategy, review.Rollout)}."
                    : null,
                review.PublishAt is { } at
                    ? $"It is scheduled for {Moment.Local(at, clock)}, unless its change is edited."
                    : null,
            ])
            .OfType<string>();
}
