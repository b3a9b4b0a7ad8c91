using Concord.Configuration.Model;
using Concord.Protocol.V1;
using static Concord.Configuration.Releases.Impacts.ImpactText;

namespace Concord.Configuration.Releases.Questions;

/// <summary>Puts the answers of instances into words, for an impact and for a refusal.</summary>
internal static class AnswerText
{
    private const string Kind = "answers";

    /// <summary>An error must fit into a gRPC trailer. A dry run shows more.</summary>
    private const int RefusalLinesMax = 3;

    public static IEnumerable<ImpactLine> OfRejections(IReadOnlyList<Rejection> rejections, int count, bool isRollout)
    {
        var remedy = isRollout ? "That does not prevent a rollout, because its canaries decide." : "";
        var texts = rejections
            .Select(static one => $"{Subject([one])} would reject this change. {Reason(one)}".TrimEnd())
            .Distinct()
            .Concat(More(count - rejections.Count))
            .ToList();
        return texts.Select(
            (text, index) => new ImpactLine(Harms.Rejected, true, text, index == texts.Count - 1 ? remedy : "")
        );
    }

    public static IEnumerable<ImpactLine> OfOthers(Tally accepted, Tally alreadyRejecting)
    {
        if (accepted.Count > 0)
        {
            yield return new(Kind, false, $"{Asked(accepted)} would accept the change{Listed(accepted)}.");
        }

        if (alreadyRejecting.Count > 0)
        {
            yield return new(
                Kind,
                true,
                $"{Asked(alreadyRejecting)} would go on rejecting the settings{Listed(alreadyRejecting)}.",
                "The reason is not new. 'concord config instances' shows it."
            );
        }
    }

    /// <param name="silent">The instances whose version was asked in vain.</param>
    /// <param name="unable">Those that cannot be asked.</param>
    /// <param name="withheld">Those that this caller may not ask.</param>
    public static IEnumerable<ImpactLine> OfNotAsked(Tally silent, Tally unable, Tally withheld)
    {
        if (silent.Count > 0)
        {
            yield return new(Kind, true, $"{NotAsked(silent)} that could not be reached in time{Listed(silent)}.");
        }

        if (unable.Count > 0)
        {
            yield return new(
                Kind,
                false,
                $"{NotAsked(unable)} that cannot try this change in advance{Listed(unable)}."
            );
        }

        if (withheld.Count > 0)
        {
            yield return new(
                Kind,
                false,
                $"{NotAsked(withheld)}, because you cannot make this change take effect.",
                "Concord asks when an approver looks at the review of the change."
            );
        }
    }

    /// <summary>A sentence, and one line for each instance.</summary>
    public static string Refusal(IReadOnlyList<Rejection> rejections, int count)
    {
        var shown = rejections.Take(RefusalLinesMax).ToList();
        var hasSeveralScopes = rejections.DistinctBy(static one => one.Scope).Count() > 1;
        return string.Join(
            '\n',
            [
                $"{Subject(rejections)} would reject this change. Nothing was published.",
                .. shown
                    .Where(static one => one.Instance.Length > 0)
                    .Select(one => hasSeveralScopes ? $"{one.Scope}, {Reason(one)}" : Reason(one)),
                .. More(count - shown.Count),
            ]
        );
    }

    private static string Subject(IReadOnlyList<Rejection> rejections) =>
        rejections.Select(static one => one.Scope).Where(static one => one.Length > 0).Distinct().ToList()
            is [_, ..] scopes
            ? string.Join(", ", scopes)
            : "An application that you may not read";

    private static string Reason(Rejection one) =>
        one.Reason.Length > 0 ? $"{one.Instance}: {one.Reason}" : one.Instance;

    private static string[] More(int count) => count > 0 ? [$"{Counted(count, "more instance")} would reject it."] : [];

    private static string Asked(Tally tally) => Counted(tally.Count, "asked instance");

    private static string NotAsked(Tally tally) => $"Not asked: {Counted(tally.Count, "instance")}";
}
