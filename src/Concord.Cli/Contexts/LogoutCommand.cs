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
    internal static async Task RevokeAsync(Invocation call, SavedContext context, CancellationToken stop)
    {
        if (context.Session is not { } session || session.Expires <= call.Host.Time.GetUtcNow())
        {
            return;
        }

        await using var client = call.Connect(context);
        try
        {
            await client.Identities.RevokeSessionAsync(new() { Id = session.Id }, cancellationToken: stop);
        }
        catch (ConcordServerException error)
            when (ServerErrors.RefusesToken(error) || error.Status == StatusCode.NotFound)
        {
            // It has ended already.
        }
    }

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var context = Target(call);
        if (context.Session is null)
        {
            return ContextCommands.Report(call, context, $"You are not signed in to {context.Name}.");
        }

        await RevokeAsync(call, context, stop);

        // Meanwhile, another command may have deleted the context, or signed in again.
        await ContextFile.UpdateAsync(
            call.Host,
            file =>
                file.Find(context.Name) is { } saved && saved.Session == context.Session
                    ? file.With(saved with { Session = null })
                    : file,
            stop
        );
        context = context with { Session = null };
        return ContextCommands.Report(call, context, $"Signed out of {context.Name}.");
    }

    private static SavedContext Target(Invocation call)
    {
        const string Remedy = "See 'concord context list', and name one with --context.";
        var (file, endpoints) = (ContextFile.Read(call.Host), call.Global.NamedEndpointsOf(call.Parsed, call.Host));
        if (call.Global.ContextOf(call.Parsed, call.Host) is { } name)
        {
            var named = file.Get(name);
            return named.Covers(endpoints ?? []) ? named : throw ContextChoice.Mismatch(name);
        }

        if (file.Find(file.Current) is { } current && current.Covers(endpoints ?? []))
        {
            return current;
        }

        if (endpoints is null)
        {
            throw new CommandException(ExitCode.NotFound, "There is no current context.", Remedy);
        }

        return file.Contexts.Where(one => one.Covers(endpoints)).ToList() switch
        {
            [var only] => only,
            [] => throw new CommandException(ExitCode.NotFound, "No context has these endpoints.", Remedy),
            _ => throw new CommandException(ExitCode.Usage, "Several contexts have these endpoints.", Remedy),
        };
    }
}
