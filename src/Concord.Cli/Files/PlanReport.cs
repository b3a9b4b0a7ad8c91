using System.Text.Json;
using Concord.Cli.AccessFiles;
using Concord.Cli.Config;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Files;

/// <summary>Prints a plan for a terminal, a script or a pull request.</summary>
internal static class PlanReport
{
    /// <summary>A comment on GitHub has at most 65,536 characters.</summary>
    private const int ChangesCharacters = 35_000;

    private const int NotesCharacters = 7_000;
    private const int LineCharacters = 500;
    private const int NamesShown = 10;

    /// <param name="access">Null without access files.</param>
    /// <param name="outcome">Says why an apply has left changes of access.</param>
    public static void Write(Invocation call, ApplyResult plan, AccessPlan? access, string? outcome = null)
    {
        if (access is not null)
        {
            plan = plan with
            {
                Drift = [.. plan.Drift, .. access.Drift],
                Warnings = [.. plan.Warnings, .. AccessNotes(plan, access, outcome)],
            };
        }

        if (OutputOption.Of(call.Parsed) == OutputFormat.Markdown)
        {
            WriteMarkdown(call.Screen, plan, access);
            return;
        }

        PublishReport.Warn(call, ImpactReport.Others(plan.Impact, Notes(plan)));
        if (call.WantsJson)
        {
            WriteJson(call, plan, access);
            ImpactReport.Write(call, plan.Impact, []);
            return;
        }

        WriteItems(call.Screen, plan);
        AccessPlanReport.WriteItems(call.Screen, access);
        foreach (var drift in plan.Drift)
        {
            call.Screen.Line(new Ink("drift: ", Palette.Warning), Describe(drift));
        }

        foreach (var line in PartLines(plan).Concat(KeptLines(plan)))
        {
            call.Screen.Line(line);
        }

        call.Screen.Line(Ink.Strong(Summary(plan, access)));
        ImpactReport.Write(call, plan.Impact, []);
    }

    private static void WriteJson(Invocation call, ApplyResult plan, AccessPlan? access)
    {
        var document = JsonSerializer.SerializeToNode(plan, OutputJson.Pretty.ApplyResult)!;
        if (access is not null)
        {
            document["access"] = JsonSerializer.SerializeToNode(access, OutputJson.Pretty.AccessPlan);
        }

        call.WriteJson(document, OutputJson.Pretty.JsonNode);
    }

    private static void WriteItems(Screen screen, ApplyResult plan) =>
        DistinctDiffs.WriteConfigurations(
            screen,
            from item in plan.Items
            let what = item.Kind switch
            {
                ChangeKind.Added => "new",
                ChangeKind.Removed => "deleted",
                _ => item.Changes.Count == 0 ? "the text differs" : "",
            }
            select new ChangedPlace(item.Path, item.Changes, what)
        );

    private static void WriteMarkdown(Screen screen, ApplyResult plan, AccessPlan? access)
    {
        using var changes = new StringWriter();
        var plain = new Screen(changes, isTerminal: false, colors: false, screen.Width, screen.Time);

        // Access comes first, because a long comment is cut at its end.
        AccessPlanReport.WriteItems(plain, access);
        WriteItems(plain, plan);

        // A diff is coloured by the first character of each line.
        var lines = changes
            .ToString()
            .Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line =>
                line switch
                {
                    [' ', ' ', '~', .. var rest] => "!" + rest,
                    [' ', ' ', .. var rest] => rest,
                    _ => $"@@ {line} @@",
                }
            );
        screen.Line($"### Concord\n\n{Summary(plan, access)}");
        WriteBlock(screen, "Parts", "text", PartLines(plan).Concat(KeptLines(plan)), NotesCharacters);
        WriteBlock(
            screen,
            "Drift: `concord pull` merges it into the files",
            "text",
            plan.Drift.Select(Describe),
            NotesCharacters
        );
        var impact = (plan.Impact?.Lines ?? [])
            .SelectMany(static one => (string[])[one.Text, one.Remedy])
            .Append(plan.Impact?.Unconfirmed is [_, ..] words ? ImpactReport.NeedsText(words) : "");
        WriteBlock(
            screen,
            "Impact",
            "text",
            impact.Where(static one => one.Length > 0).Select(Visible.Of),
            NotesCharacters
        );
        WriteBlock(screen, "Changes", "diff", lines, ChangesCharacters);
        WriteBlock(
            screen,
            "Warnings",
            "text",
            ImpactReport.Others(plan.Impact, Notes(plan)).Select(Visible.Of),
            NotesCharacters
        );
    }

    /// <summary>Users' text appears only here, within a fence that it cannot close.</summary>
    private static void WriteBlock(
        Screen screen,
        string title,
        string language,
        IEnumerable<string> lines,
        int characters
    )
    {
        var all = lines
            .Select(static line => line.Length > LineCharacters ? line[..LineCharacters] + "…" : line)
            .ToList();
        if (all.Count == 0)
        {
            return;
        }

        var shown = all.TakeWhile(line => (characters -= line.Length + 1) >= 0).ToList();
        var (text, fence) = (string.Join('\n', shown), "```");
        while (text.Contains(fence, StringComparison.Ordinal))
        {
            fence += '`';
        }

        screen.Line($"\n**{title}**\n\n{fence}{language}\n{text}\n{fence}");
        if (shown.Count < all.Count)
        {
            screen.Line($"\n{all.Count - shown.Count} more lines are left out. `concord plan` shows all.");
        }
    }

    /// <summary>What happens to each part. The summary says all about a single one that is applied.</summary>
    private static IEnumerable<string> PartLines(ApplyResult plan) =>
        from part in plan.Parts is [{ Cause: null }] ? [] : plan.Parts
        let outcome = part switch
        {
            { Cause: not null } => part.State,
            { Review: { } review } => $"review {review}",
            { Release: { } release } => $"release {release}",
            { State: AppliedPart.Published } => "stored",
            _ => part.NeedsReview ? "needs a review" : "at once",
        }
        from line in (string[])[$"{outcome}: {Some(part.Paths)}", .. Reasons(part.Error)]
        select Visible.Of(line);

    private static IEnumerable<string> Reasons(ErrorJson? error) =>
        error is null
            ? []
            : $"{error.Message}\n{error.Remedy}".TrimEnd().Split('\n').Select(static line => $"  {line}");

    /// <summary>Somebody who has deleted the line of a secret must learn that this does not remove it.</summary>
    private static IEnumerable<string> KeptLines(ApplyResult plan) =>
        plan.KeptSecrets.Count == 0
            ? []
            :
            [
                Visible.Of(
                    $"Secrets that the files lack stay: {Some(plan.KeptSecrets)}. 'concord config unset' removes one."
                ),
            ];

    private static IEnumerable<string> Notes(ApplyResult plan) =>
        plan.Unmanaged.Count == 0
            ? plan.Warnings
            : plan.Warnings.Prepend($"Without a file, and deleted only with --prune: {Some(plan.Unmanaged)}.");

    private static IEnumerable<string> AccessNotes(ApplyResult plan, AccessPlan access, string? outcome)
    {
        var hasBoth = plan.Items.Count > 0 && !access.HasBegun;
        string?[] notes =
        [
            outcome,
            access.NotPermitted.Count > 0 ? $"Not compared, for lack of rights: {Some(access.NotPermitted)}." : null,
            hasBoth && access.Changes.Count > 0
                ? "The settings are planned with the present rights and policies. 'apply' first adds the new ones."
                : null,
            hasBoth && access.MixedPolicies is [var pattern, ..]
                ? $"{AccessPlanReport.Mixed(pattern)} {AccessPlanReport.MixedRemedy}"
                : null,
            .. access.Changes.Select(static one => one.Warning),
            access.Unmanaged.Count > 0
                ? $"Not in the access files, and removed only with --prune-access: {Some(access.Unmanaged)}."
                : null,
        ];
        return notes.OfType<string>();
    }

    private static string Describe(ConfigurationDrift drift) =>
        Visible.Of(
            $"{drift.Author} changed {drift.Path}"
                + (drift.Release is { } release ? $" in release {release}" : "")
                + (drift.Message.Length > 0 ? $" ({drift.Message})" : "")
                + (drift.Keys.Count > 0 ? $": {Some(drift.Keys)}" : "")
        );

    private static string Some(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(NamesShown))
        + (names.Count > NamesShown ? $" and {names.Count - NamesShown} more" : "");

    private static string Summary(ApplyResult plan, AccessPlan? access) =>
        access is null or { Changes: [], NotPermitted: [] }
            ? Summary(plan)
            : (plan.Items.Count > 0 ? $"{Summary(plan)} " : "") + AccessPlanReport.Summary(access);

    private static string Summary(ApplyResult plan)
    {
        return plan is { Items: [], Parts: [] }
            ? "No changes."
            : $"Files: {Count(ChangeKind.Added)} new, {Count(ChangeKind.Changed)} changed, "
                + $"{Count(ChangeKind.Removed)} deleted."
                + plan switch
                {
                    { Parts: not [{ Cause: null }] } =>
                        $" Parts: {string.Join(", ", plan.Parts.CountBy(static one => one.State).Select(Tally))}.",
                    { Release: { } release } => $" Release {release} is published.",
                    { Review: { } review } => $" Not published yet: see 'concord review show {review}'.",
                    _ => plan.NeedsReview ? " A policy requires a review." : "",
                };

        static string Tally(KeyValuePair<string, int> parts) =>
            $"{parts.Value} {(parts.Key == AppliedPart.InReview ? "in review" : parts.Key)}";

        int Count(ChangeKind kind) => plan.Items.Count(one => one.Kind == kind);
    }
}
