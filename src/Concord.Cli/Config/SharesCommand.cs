using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed record ShareList(IReadOnlyList<ApplicationShare> Shares);

internal sealed class SharesCommand : CliCommand
{
    private readonly Argument<string?> _application = new("APP")
    {
        Description = "Only the shares of this application",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public SharesCommand()
        : base("shares", "List the applications that are shared with importers.")
    {
        Add(_application);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord config shares"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var shares = await call.Client.Sharing.ListAsync(call.GetOptional(_application), stop);
        if (call.WantsJson)
        {
            call.WriteJson(new(shares), OutputJson.Pretty.ShareList);
        }
        else if (shares.Count == 0)
        {
            call.Screen.Line("No shares.");
        }
        else
        {
            var table = new TableView(new("APPLICATION"), new("SHARED WITH"), new("BY"));
            foreach (var share in shares)
            {
                table.Row(
                    Ink.Strong(Visible.Of(share.Application)),
                    Visible.Of(share.With),
                    Visible.Author(share.Author)
                );
            }

            call.Screen.Table(table);
        }

        return ExitCode.Ok;
    }
}
