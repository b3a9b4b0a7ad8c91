using System.CommandLine;
using Concord.Cli.Errors;
using Concord.Client;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>Reads the configuration that a whole document is about to replace.</summary>
internal static class ReplacedDocument
{
    public static Option<bool> YesOption() =>
        Question.YesOption("Do not ask before a document is replaced by one of another format");

    /// <summary>Asks if the format changes, because that often means the wrong file or the wrong name.</summary>
    /// <exception cref="CommandException">The answer is no.</exception>
    public static async Task ConfirmAsync(
        Invocation call,
        ConfigurationPath path,
        DocumentFormat format,
        CancellationToken stop
    )
    {
        if (
            !Question.CanAsk(call)
            || await PresentAsync(call, path, stop) is not { Content.Length: > 0 } present
            || present.Format == format
        )
        {
            return;
        }

        var question =
            $"{path} is {DocumentFormats.NameOf(present.Format)}. "
            + $"Replace all of it by this {DocumentFormats.NameOf(format)} document?";
        if (!await Question.AskAsync(call, question, stop))
        {
            throw new CommandException(
                ExitCode.Failure,
                $"{path} is not changed.",
                $"To keep both, give the new one its own name: "
                    + $"concord config put {path.Application}/{path.Environment}/NAME --file FILE"
            );
        }
    }

    /// <summary>True if the configuration has a document that the user may read, as a draft or published.</summary>
    public static async Task<bool> ExistsAsync(Invocation call, ConfigurationPath path, CancellationToken stop) =>
        await PresentAsync(call, path, stop) is not null;

    /// <summary>The draft, or else the published document. Null if there is none that the user may read.</summary>
    public static async Task<ConfigurationDocument?> PresentAsync(
        Invocation call,
        ConfigurationPath path,
        CancellationToken stop,
        Action? ifForbidden = null
    ) =>
        await FindAsync(call, path, stop, ifForbidden) is { } state
            ? state.Draft?.Document ?? state.Published?.Document
            : null;

    /// <summary>Null if the configuration does not exist, or if the user may not read it.</summary>
    public static async Task<ConfigurationState?> FindAsync(
        Invocation call,
        ConfigurationPath path,
        CancellationToken stop,
        Action? ifForbidden = null
    )
    {
        try
        {
            return await call.Client.Configs.GetConfigurationAsync(path, cancellationToken: stop);
        }
        catch (ConcordServerException exception)
            when (ServerErrors.ExitCodeOf(exception) is ExitCode.NotFound or ExitCode.NotPermitted)
        {
            // The application does not exist yet, or the user may write the configuration but not read it.
            if (ServerErrors.ExitCodeOf(exception) == ExitCode.NotPermitted)
            {
                ifForbidden?.Invoke();
            }

            return null;
        }
    }
}
