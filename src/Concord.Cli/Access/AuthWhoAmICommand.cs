using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class AuthWhoAmICommand : CliCommand
{
    public AuthWhoAmICommand(string example = "concord auth whoami")
        : base("whoami", "Show the user and the roles that your credentials stand for.")
    {
        Examples = [example];
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; }

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var answer = await call.Client.Identities.WhoAmIAsync(new(), cancellationToken: stop);
        var me = new CallerIdentity(Json.Optional(answer.User), answer.Roles, Json.Optional(answer.Subject));
        var roles = me.Roles.Count > 0 ? string.Join(", ", me.Roles) : "none";
        var context = call.Context is { } used ? $", context: {used.Name}" : "";
        return AccessReport.Write(
            call,
            me,
            OutputJson.Pretty.CallerIdentity,
            me.User is null
                ? "Access control is off."
                : Visible.Of($"{me.User}{(me.Subject is null ? "" : $" ({me.Subject})")}, roles: {roles}{context}")
        );
    }
}
