using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class RoleListConfigCommand : CliCommand
{
    private readonly Argument<string?> _application = new("APP")
    {
        Description = "Only this application",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public RoleListConfigCommand()
        : base("list-config", "List the rights of roles on the configurations that you own.")
    {
        Add(_application);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord role list-config orders"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var list = await call.Client.Identities.ListRightsAsync(
            new() { Application = call.GetOptional(_application) ?? "" },
            cancellationToken: stop
        );
        var grants = list.Rights.Select(static one => new GrantJson(one.Role, one.Right, one.Target)).ToList();
        var table = new TableView(new("ROLE"), new("RIGHT", KeepWidth: true), new("ON"));
        foreach (var grant in grants)
        {
            table.Row(grant.Role, grant.Right, grant.Target);
        }

        return AccessReport.Write(
            call,
            new(grants),
            OutputJson.Pretty.GrantList,
            table,
            "No role has a right on configurations that you own."
        );
    }
}
