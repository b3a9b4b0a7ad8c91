using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Environments;

/// <summary>What the commands share that draft whole environments.</summary>
internal static class Drafting
{
    public static Option<bool> DryRunOption() =>
        new("--dry-run") { Description = "Show what would be drafted, write nothing" };

    public static V1.ScopeId ScopeOf(string text) =>
        text.Split('/') switch
        {
            [[_, ..] application] => new() { Application = application },
            [[_, ..] application, [_, ..] environment] => new()
            {
                Application = application,
                Environment = environment,
            },
            _ => throw new CommandException(ExitCode.Usage, $"'{text}' is not APP or APP/ENV."),
        };

    public static string Words(V1.StayReason reason) =>
        reason switch
        {
            V1.StayReason.Secret => "secret",
            V1.StayReason.EnvironmentKey => "belongs to the environment",
            V1.StayReason.OnlyInTarget => "only the target sets it; name the key to remove it",
            V1.StayReason.Imported => "comes from an import",
            V1.StayReason.FlagOff => "the flag is off there; name it to switch it on",
            _ => "",
        };

    public static ExitCode Report(Invocation call, V1.DraftedSettings response, bool isDryRun)
    {
        var drafted = DraftedChanges.Of(response);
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
            : isDryRun ? $"Dry run: {ChangeList.Summary(diff)}. Nothing is written."
            : $"Drafted: {ChangeList.Summary(diff)}. Next: concord config publish {targets} -m REASON"
                + " (for an approval: concord review request)"
        );
        return ExitCode.Ok;
    }
}
