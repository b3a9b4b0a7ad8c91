using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.AccessFiles;

/// <summary>The part of a plan that is about access.</summary>
internal static class AccessPlanReport
{
    public const string MixedRemedy = "Apply in two steps, with --only access and --only settings.";

    public static string Mixed(string pattern) =>
        $"The policy for {pattern} gets both stricter and weaker, so the settings would evade one of its versions.";

    /// <summary>Once an apply has begun, the changes that are not get a mark.</summary>
    public static void WriteItems(Screen screen, AccessPlan? plan)
    {
        var changes = plan?.Changes ?? [];
        var hasBegun = plan?.HasBegun is true;
        foreach (var entry in changes.GroupBy(static one => (one.Subject, IsLeft: !one.Applied)))
        {
            var what = entry.First().Kind switch
            {
                ChangeKind.Added => "  new",
                ChangeKind.Removed => "  deleted",
                _ => "",
            };
            var left = hasBegun && entry.Key.IsLeft ? "  (not applied)" : "";
            screen.Line(Ink.Strong(Visible.Of(entry.Key.Subject)), Ink.Dim(what + left));
            foreach (var line in entry.SelectMany(Lines))
            {
                screen.Line("  ", new Ink(Visible.Of(line), line[0] == '+' ? Palette.Added : Palette.Removed));
            }
        }
    }

    public static string Summary(AccessPlan plan) =>
        $"Access changes: {plan.Changes.Count}."
        + (plan.HasBegun ? $" Applied: {plan.Changes.Count(static one => one.Applied)}." : "")
        + (plan.NotPermitted.Count > 0 ? $" Entries that are not compared: {plan.NotPermitted.Count}." : "");

    private static IEnumerable<string> Lines(AccessChange change) =>
        from detail in change.Details
        let signed = change.Kind switch
        {
            ChangeKind.Added => $"+ {detail}",
            ChangeKind.Removed => $"- {detail}",
            _ => detail,
        }
        from line in signed[2..].Split('\n')
        select signed[..2] + line;
}
