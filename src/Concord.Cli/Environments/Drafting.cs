using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Environments;

/// <summary>What the commands share that draft whole environments.</summary>
internal static class Drafting
{
    public static Option<bool> DryRunOption() =>
        new("--dry-run") { Description = "Show what would be drafted, write nothing" };

    public static ConfigurationScope ScopeOf(string text) =>
        text.Split('/') switch
        {
            [[_, ..] application] => new(application),
            [[_, ..] application, [_, ..] environment] => new(application, environment),
            _ => throw new CommandException(ExitCode.Usage, $"'{text}' is not APP or APP/ENV."),
        };

    public static string Words(SkipReason reason) =>
        reason switch
        {
            SkipReason.Secret => "secret",
            SkipReason.EnvironmentKey => "belongs to the environment",
            SkipReason.OnlyInTarget => "only the target sets it; name the key to remove it",
            SkipReason.Imported => "comes from an import",
            SkipReason.FlagOff => "the flag is off there; name it to switch it on",
            _ => "",
        };

    public static ExitCode Report(Invocation call, DraftedChanges drafted, DraftingOptions options)
    {
        foreach (var note in ImpactReport.Others(drafted.Impact, drafted.Notes))
        {
            call.ErrorScreen.Line(new Ink("note: ", Palette.Warning), Visible.Of(note));
        }

        if (call.WantsJson)
        {
            call.WriteJson(drafted, OutputJson.Pretty.DraftedChanges);
            ImpactReport.Write(call, drafted.Impact, []);
            return ExitCode.Ok;
        }

        var diff = new ConfigurationDiff { Changes = drafted.Changes, TextOnly = [] };
        ChangeList.Write(call.Screen, diff);
        foreach (var skipped in drafted.Skipped.GroupBy(static one => one.Path))
        {
            call.Screen.Line(Ink.Strong($"Not copied to {skipped.Key}"));
            var width = Math.Min(40, skipped.Max(static one => one.Key.Length));
            foreach (var (_, key, reason) in skipped)
            {
                call.Screen.Line($"    {Visible.Of(key).PadRight(width)}  ", Ink.Dim(Words(reason)));
            }
        }

        ImpactReport.Write(call, drafted.Impact, []);
        var targets = string.Join(
            ' ',
            drafted.Drafts.Select(static one => $"{one.Application}/{one.Environment}").Distinct()
        );
        call.Screen.Line(
            drafted.Drafts.Count == 0 ? "No new drafts."
            : options.DryRun ? $"Dry run: {ChangeList.Summary(diff)}. Nothing is written."
            : $"Drafted: {ChangeList.Summary(diff)}. Next: concord config publish {targets} -m REASON"
                + " (for an approval: concord review request)"
        );
        return ExitCode.Ok;
    }
}
