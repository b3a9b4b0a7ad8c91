using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class TokenListCommand : CliCommand
{
    public TokenListCommand()
        : base("list", "List the tokens with their roles and their last use.")
    {
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord token list"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var list = await call.Client.Identities.ListTokensAsync(new(), cancellationToken: stop);
        var tokens = list.Tokens.Select(TokenJson.Of).ToList();
        var time = call.Host.Time;
        var table = new TableView(
            new("NAME", KeepWidth: true),
            new("ROLES"),
            new("CREATED BY"),
            new("EXPIRES"),
            new("LAST USED")
        );
        foreach (var token in tokens)
        {
            var expires =
                token.Expires is not { } end ? Ink.Dim("never")
                : end <= time.GetUtcNow() ? new Ink("expired", Palette.Problem)
                : Moment.Local(end, time);
            table.Row(
                token.Name,
                string.Join(", ", token.Roles),
                token.CreatedBy,
                expires,
                MachineCommands.LastUse(token.LastUsed, time)
            );
        }

        return AccessReport.Write(call, new(tokens), OutputJson.Pretty.TokenList, table, "There are no tokens.");
    }
}
