using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>
/// Prints the result of a command that wrote a draft: the draft, what publishing it would change, and the next step.
/// </summary>
internal static class DraftReport
{
    public static async Task<ExitCode> WriteAsync(Invocation call, ConfigurationDraft draft, CancellationToken stop)
    {
        Warn(call, draft);
        if (call.WantsJson)
        {
            call.WriteJson(draft, OutputJson.Pretty.ConfigurationDraft);
            return ExitCode.Ok;
        }

        ConfigurationDiff diff;
        try
        {
            diff = await call.Client.Configs.DiffDraftsAsync([ReleaseTarget.Of(draft.Path)], stop);
        }
        catch (ConcordServerException exception) when (ServerErrors.ExitCodeOf(exception) is ExitCode.NotPermitted)
        {
            // The draft is written. After an error, the user would believe that it is not.
            call.Screen.Line("Draft saved. You have no permission to see what publishing it will change.");
            return ExitCode.Ok;
        }

        if (diff.IsEmpty)
        {
            call.Screen.Line("The draft of ", Ink.Strong(draft.Path.ToString()), " equals what is published.");
            return ExitCode.Ok;
        }

        var isHeld = diff.Changes.Any(static one => one.Review is not null);
        call.Screen.Line(isHeld ? "Draft saved; it has these changes:" : "Draft saved; publishing it will change:");
        ChangeList.Write(
            call.Screen,
            isHeld || draft.Others is { Count: > 0 }
                ? diff
                : diff with
                {
                    Changes = [.. diff.Changes.Select(static one => one with { Authors = null })],
                }
        );
        call.Screen.Hint($"Publish it:  concord config publish {draft.Path} -m 'why'");
        return ExitCode.Ok;
    }

    /// <summary>Notes go to standard error, so people see them even if a script reads the output.</summary>
    public static void Warn(Invocation call, ConfigurationDraft draft)
    {
        foreach (var note in draft.Notes ?? [])
        {
            call.ErrorScreen.Line(new Ink("note: ", Palette.Warning), Visible.Of(note));
        }

        if (draft.Others is { Count: > 0 } others)
        {
            call.ErrorScreen.Line(
                new Ink("note: ", Palette.Warning),
                $"The draft was also edited by {Visible.Author(others)}."
            );
        }
    }
}
