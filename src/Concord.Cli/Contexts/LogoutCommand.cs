using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;
using Grpc.Core;

namespace Concord.Cli.Contexts;

internal sealed class LogoutCommand : CliCommand
{
    public LogoutCommand()
        : base("logout", "Revoke the session of a context. Its endpoints and certificates stay.")
    {
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord logout"];

    /// <summary>It fails if no server answers. The session then stays saved for another attempt.</summary>
    private static async Task RevokeAsync(Invocation call, SavedContext context, CancellationToken stop)
    {
        if (context.Session is not { } session || session.Expires <= call.Host.Time.GetUtcNow())
        {
            return;
        }

        await using var client = call.Connect(context);
        try
        {
            await client.Identities.Api.RevokeSessionAsync(new() { Id = session.Id }, cancellationToken: stop);
        }
        catch (ConcordServerException error)
            when (ServerErrors.RefusesToken(error) || error.Status == StatusCode.NotFound)
        {
            // It has ended already.
        }
    }

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var file = ContextFile.Read(call.Host);
        var context = file.Get(
            call.Global.ContextOf(call.Parsed, call.Host)
                ?? file.Current
                ?? throw new CommandException(
                    ExitCode.NotFound,
                    "There is no current context.",
                    "See 'concord context list'."
                )
        );
        await RevokeAsync(call, context, stop);
        context = context with { Session = null };
        ContextFile.Read(call.Host).With(context).Write(call.Host);
        return ContextCommands.Report(call, context, $"Signed out of {context.Name}.");
    }
}
