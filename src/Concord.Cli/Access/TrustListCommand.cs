using Concord.Cli.Output;

namespace Concord.Cli.Access;

internal sealed class TrustListCommand : CliCommand
{
    public TrustListCommand()
        : base("list", "List the rules. The first one that accepts a JWT applies.")
    {
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord trust list"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var list = await call.Client.Identities.ListTrustRulesAsync(new(), cancellationToken: stop);
        var rules = list.Rules.Select(TrustRuleJson.Of).ToList();
        var table = new TableView(
            new("NAME", KeepWidth: true),
            new("ISSUER"),
            new("AUDIENCE"),
            new("CLAIMS"),
            new("ROLES"),
            new("LAST USED")
        );
        foreach (var rule in rules)
        {
            table.Row(
                rule.Name,
                rule.Issuer,
                rule.Audience,
                string.Join(' ', rule.Claims.Select(static claim => $"{claim.Key}={claim.Value}")),
                string.Join(", ", rule.Roles),
                MachineCommands.LastUse(rule.LastUsed, call.Host.Time)
            );
        }

        return AccessReport.Write(call, new(rules), OutputJson.Pretty.TrustRuleList, table, "No issuer is trusted.");
    }
}
