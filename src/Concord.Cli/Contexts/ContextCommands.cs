using Concord.Cli.Access;
using Concord.Cli.Output;

namespace Concord.Cli.Contexts;

/// <summary>A context without its token.</summary>
internal sealed record ContextJson(string Name, IReadOnlyList<Uri> Endpoints, string? User, DateTimeOffset? Expires)
{
    public static ContextJson Of(SavedContext context) =>
        new(context.Name, context.Endpoints, context.Session?.User, context.Session?.Expires);
}

internal sealed record ContextListJson(string? Current, IReadOnlyList<ContextJson> Contexts);

internal static class ContextCommands
{
    public static CommandGroup Create() =>
        new(
            "context",
            "The clusters that you have signed in to.",
            new PlainCommand(
                "concord context list",
                "List the contexts. A star marks the current one.",
                [],
                static (call, _, _) => Task.FromResult(List(call))
            ),
            new PlainCommand(
                "concord context use dev",
                "Choose the context for commands without --context.",
                [("CONTEXT", "The context")],
                static async (call, names, stop) =>
                {
                    var context = ContextFile.Read(call.Host).Get(names[0]);
                    await ContextFile.UpdateAsync(
                        call.Host,
                        file => file with { Current = file.Get(context.Name).Name },
                        stop
                    );
                    return Report(call, context, $"The current context is {context.Name}.");
                }
            ),
            new PlainCommand(
                "concord context delete dev",
                "Forget a context. It asks no server, so run 'concord logout' first to revoke the session.",
                [("CONTEXT", "The context")],
                static async (call, names, stop) =>
                {
                    var context = ContextFile.Read(call.Host).Get(names[0]);
                    await ContextFile.UpdateAsync(
                        call.Host,
                        file =>
                            file.Without(context.Name) with
                            {
                                Current = file.Current == context.Name ? null : file.Current,
                            },
                        stop
                    );
                    return Report(call, context, $"The context {context.Name} is deleted.");
                }
            )
        );

    public static ExitCode Report(Invocation call, SavedContext context, string sentence) =>
        AccessReport.Write(call, ContextJson.Of(context), OutputJson.Pretty.ContextJson, Visible.Of(sentence));

    private static ExitCode List(Invocation call)
    {
        var (file, time) = (ContextFile.Read(call.Host), call.Host.Time);
        var table = new TableView(new("NAME", KeepWidth: true), new("ENDPOINTS"), new("USER"), new("EXPIRES"));
        foreach (var context in file.Contexts)
        {
            Ink expires =
                context.Session is not { } session ? ""
                : session.Expires <= time.GetUtcNow() ? new Ink("expired", Palette.Problem)
                : Moment.Local(session.Expires, time);
            table.Row(
                Visible.Of(context.Name) + (context.Name == file.Current ? " *" : ""),
                string.Join(", ", context.Endpoints.Select(static one => one.GetLeftPart(UriPartial.Authority))),
                Visible.Of(context.Session?.User ?? ""),
                expires
            );
        }

        var json = new ContextListJson(file.Current, [.. file.Contexts.Select(ContextJson.Of)]);
        return AccessReport.Write(
            call,
            json,
            OutputJson.Pretty.ContextListJson,
            table,
            "There are no contexts. Run 'concord login'."
        );
    }
}
