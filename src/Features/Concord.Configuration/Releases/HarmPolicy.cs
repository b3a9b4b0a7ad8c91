using Concord.Configuration.Approvals;
using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases;

/// <summary>
/// Refuses each harm that the request has not confirmed, also in an emergency. A preview passes and lists them. A kill
/// switch passes, because nothing may delay it.
/// </summary>
public sealed class HarmPolicy : IChangePolicy
{
    /// <summary>An error must fit into a gRPC trailer.</summary>
    private const int LinesMax = 3;

    public void Apply(ChangeContext context)
    {
        if (context.Request.DryRun || context.Request.IsKillSwitch)
        {
            return;
        }

        var mayHarmFleet = HarmSigns.AreIn(context);
        if (mayHarmFleet && context.IsCensusPending)
        {
            context.NeedsCensus = true;
        }
        else if (Require(context, mayHarmFleet).Select(static one => one.Word).Distinct().ToList() is [_, ..] words)
        {
            context.Audit = context.Audit with
            {
                Detail = $"{context.Audit.Detail}; confirmed: {string.Join(", ", words)}",
            };
        }
    }

    /// <summary>For a change that does not pass the pipeline yet, such as that of a review.</summary>
    /// <inheritdoc cref="Require"/>
    internal static List<Harm> RequireOfPlan(ChangeContext context) => Require(context, examinesFleet: true);

    /// <summary>The harms that need no look at the fleet.</summary>
    internal static IEnumerable<Harm> OfRequest(ChangeSet change) =>
        change
            .TakenBack.Concat(change.Selected?.OfOthers.Count > 0 ? [Harms.Others] : [])
            .Select(static word => new Harm(word));

    internal static List<string> Unconfirmed(ChangeContext context, IEnumerable<Harm> harms) =>
        [.. harms.Where(one => !context.Request.Confirmed.Covers(one)).Select(static one => one.Word).Distinct()];

    /// <returns>The harms of the change, which are all confirmed.</returns>
    /// <exception cref="ConfigException">One is not confirmed, or a policy forbids it.</exception>
    private static List<Harm> Require(ChangeContext context, bool examinesFleet)
    {
        List<Harm> harms = [.. OfRequest(context.Change), .. context.HarmsOfDocuments.Select(static one => one.Harm)];
        if (examinesFleet)
        {
            RequireAllowed(context);
            harms.AddRange(context.Analysis.Harms);
        }

        var words = Unconfirmed(context, harms);
        if (words.Count == 0)
        {
            return harms;
        }

        var lines = words.SelectMany(word => LinesOf(context, word).Take(LinesMax)).ToList();
        var error = Confirmations.Lacking(words, TextOf(lines), RemedyOf(lines));
        throw new ConfigException(error with { Plan = context.Change.Fingerprint() });
    }

    private static void RequireAllowed(ChangeContext context)
    {
        var forbidden = ApprovalRecords.Policies(context.Before).Where(static one => one.RefusesLockOuts);
        if (forbidden.Any(one => context.Analysis.LocksOutOf(ScopePattern.Parse(one.Pattern, "pattern"))))
        {
            var lines = LinesOf(context, Harms.LockOut).Take(LinesMax).ToList();
            throw Refusal.Of(
                ConfigErrorCode.LocksOut,
                $"A policy refuses releases that lock services out. {TextOf(lines)}",
                $"{RemedyOf(lines)} Nobody may confirm it.".TrimStart()
            );
        }
    }

    private static string TextOf(List<ImpactLine> lines) => string.Join(' ', lines.Select(static one => one.Text));

    private static string RemedyOf(List<ImpactLine> lines) =>
        string.Join(' ', lines.Select(static one => one.Remedy).Where(static one => one.Length > 0).Distinct());

    private static IEnumerable<ImpactLine> LinesOf(ChangeContext context, string word) =>
        word switch
        {
            Harms.Others => [OthersLine(context)],
            Harms.AsWritten or Harms.Reread => context
                .HarmsOfDocuments.Select(static one => one.Line)
                .Where(one => one.Kind == word),
            _ => ImpactText.OfHarm(context.Impact, word),
        };

    private static ImpactLine OthersLine(ChangeContext context)
    {
        var units = context.Change.Selected!.OfOthers;
        return new(
            Harms.Others,
            IsWarning: true,
            $"Others have drafted this change: {DraftedUnit.WithAuthors(context, units)}.",
            units.Select(static one => one.Holder).Distinct().ToList() is [{ IsOpen: true } review]
                ? $"To publish their review: 'concord review publish {review.Number}'."
                : "Look at it with 'concord config diff'. Name the keys that are ready with --key."
        );
    }
}
