using Concord.Configuration.Approvals;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Says what a release leaves to reviews and to others. If there was nothing else, it may publish one open review, but
/// no change that has to wait or was rejected. A preview passes, because a change is previewed before it is scheduled.
/// </summary>
public sealed class HeldChangesPolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        if (context.Change.Selected is not { Rule.Review: null } selected)
        {
            return;
        }

        foreach (
            var left in selected.LeftOut.GroupBy(static one => one.Holder?.Number).Take(ConfigLimits.ProblemsListed)
        )
        {
            var what = left.Key is null ? DraftedUnit.WithAuthors(context, [.. left]) : Describe(context, [.. left]);
            context.Warn($"Left out and still drafted: {what}.");
        }

        var holds = selected
            .Taken.Where(static one => one is { Holder: not null, IsNamed: false })
            .GroupBy(static one => one.Holder!.Number)
            .Select(static held => held.ToList())
            .ToList();
        if (context.Request.DryRun || holds is not [var first, ..])
        {
            return;
        }

        var review = first[0].Holder!;
        var (code, remedy) = review switch
        {
            { IsOpen: false } => (ConfigErrorCode.ReviewRequired, "Change it, or request a new review."),
            { Schedule: not null } => (
                ConfigErrorCode.NothingToPublish,
                $"To publish it now: 'concord review publish {review.Number}'."
            ),
            _ when holds.Count > 1 || IsJoined(context, first) => (
                ConfigErrorCode.Conflict,
                $"To publish all of that review: 'concord review publish {review.Number}'."
            ),
            _ => (default, null),
        };
        if (remedy is not null)
        {
            throw Refusal.Of(
                code,
                $"The release would contain {Describe(context, first)}.",
                $"{remedy} Keys that you name with --key are published anyway.",
                "targets"
            );
        }
    }

    /// <summary>
    /// The publisher has edited what somebody else's unapproved review holds: a list, or a draft that it holds whole.
    /// </summary>
    private static bool IsJoined(ChangeContext context, List<DraftedUnit> held)
    {
        return context.Clearance is not { ApprovedBy.Count: > 0 }
            && !IsPublisher(held[0].Holder!.Timeline[0].Actor.Author)
            && held.Exists(one => IsPublisher(one.Part.Authors[0]))
            && !held.TrueForAll(one => one.Part.Authors.All(IsPublisher));

        bool IsPublisher(string author) => People.AreSame(context.Before.Rights, author, context.Change.Actor.Author);
    }

    private static string Describe(ChangeContext context, List<DraftedUnit> held)
    {
        var review = held[0].Holder!;
        return $"{DraftedUnit.Names(context, held)} (review {review.Number} is {ReviewHolds.StateOf(review)})";
    }
}
