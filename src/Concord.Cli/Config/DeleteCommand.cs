using System.CommandLine;
using Concord.Cli.Environments;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class DeleteCommand : CliCommand
{
    private readonly Argument<string> _path = new("APP[/ENV[/NAME]]")
    {
        Description = "The configuration; NAME is 'application' by default. With --all: APP or APP/ENV",
    };
    private readonly Option<bool> _all = new("--all")
    {
        Description = "Remove all configurations of the application or environment",
    };
    private readonly Option<bool> _force = new("--force") { Description = "Also replace a draft by others" };

    public DeleteCommand()
        : base("delete", "Make a draft that removes a whole configuration when it is published.")
    {
        Add(_path);
        Add(_all);
        Add(_force);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config delete orders/prod@zone=eu-1", "concord config delete orders/test --all"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        if (call.Get(_all))
        {
            var request = new Protocol.V1.ChangeScopeRequest
            {
                Scope = Drafting.ScopeOf(call.Get(_path)),
                Author = call.Author,
                Force = call.Get(_force),
            };
            var drafted = await call.Client.Environments.DeleteScopeAsync(request, cancellationToken: stop);
            return Drafting.Report(call, drafted, isDryRun: false);
        }

        if (!ConfigurationPath.TryParse(call.Get(_path), out var path, out var problem))
        {
            throw new CommandException(ExitCode.Usage, problem, "To delete a whole application, add --all.");
        }

        var condition = new DraftCondition
        {
            Author = call.Author,
            IfMatch = call.Get(_force) ? DraftCondition.Anything : null,
        };
        var draft = await call.Client.Configs.PutDraftAsync(path, document: null, condition, stop);
        return await DraftReport.WriteAsync(call, draft, stop);
    }
}
