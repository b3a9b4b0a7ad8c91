using System.CommandLine;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;
using ErrorDetail = Concord.Protocol.V1.ErrorDetail;
using Harms = Concord.Protocol.V1.Harms;

namespace Concord.Cli.Config;

/// <param name="Plan">The change that a person was asked about. Empty if nobody was asked.</param>
internal sealed record Confirmed(IReadOnlyList<string> Words, string Plan = "");

/// <summary>Confirms harms by their words. Without them, a person at a terminal is asked, and a script fails.</summary>
internal sealed class ConfirmOption : Option<string[]>
{
    public ConfirmOption(params string[] words)
        : base("--confirm")
    {
        HelpName = "HARM";
        Description = $"Accept a harm that is otherwise refused: {string.Join(", ", words)}. Can be repeated";
        CompletionSources.Add(words);
        CustomParser = result =>
        {
            string[] given = [.. result.Tokens.SelectMany(static one => one.Value.Split(',')).Distinct()];
            if (given.Except(words).FirstOrDefault() is { } unknown)
            {
                result.AddError($"--confirm takes {string.Join(", ", words)}, not '{unknown}'");
            }

            return given;
        };
    }

    public static Option<bool> YesOption() => Question.YesOption("Ask no questions. This does not replace --confirm");

    public IReadOnlyList<string> Words(Invocation call) => call.Parsed.GetValue(this) ?? [];

    /// <summary>Sends a request, and sends it again if a person confirms what the server has refused.</summary>
    /// <param name="preview">Plans the change, so that the person sees what others have drafted.</param>
    /// <exception cref="CommandException">The answer is no.</exception>
    public async Task<T> SendAsync<T>(
        Invocation call,
        Func<Confirmed, Task<T>> send,
        CancellationToken stop,
        Func<Confirmed, Task<PublishResult>>? preview = null
    )
    {
        Confirmed confirmed = new(Words(call));
        while (true)
        {
            try
            {
                return await send(confirmed);
            }
            catch (ConcordServerException refused)
                when (refused.Detail.Confirm.Except(confirmed.Words).Any() && Question.CanAsk(call))
            {
                confirmed = new([.. confirmed.Words.Union(refused.Detail.Confirm)], refused.Detail.Plan);
                if (preview is not null && refused.Detail.Confirm.Contains(Harms.Others))
                {
                    // The word also adds what the refused plan has left out.
                    var widened = await preview(confirmed with { Plan = "" });
                    confirmed = confirmed with { Plan = widened.Plan };
                    ChangeList.Write(call.Screen, widened.Diff);
                    await call.Host.Out.FlushAsync(stop);
                }

                await AskAsync(call, refused.Detail, stop);
            }
        }
    }

    private static async Task AskAsync(Invocation call, ErrorDetail refusal, CancellationToken stop)
    {
        ErrorReport.WriteMessage(
            call.ErrorScreen,
            new Ink("warning: ", Palette.Warning),
            refusal.Message,
            refusal.Confirm
        );
        call.Told.Add(refusal.Message);
        foreach (var word in refusal.Confirm)
        {
            if (!await Question.AskAsync(call, $"{Visible.Of(Harms.ActionOf(word))}?", stop))
            {
                throw new CommandException(ExitCode.Conflict, "Nothing is published.", refusal.Remedy);
            }
        }
    }
}
