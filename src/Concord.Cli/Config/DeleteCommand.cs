using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class DeleteCommand : CliCommand
{
    private readonly Argument<ConfigurationPath> _path = ConfigArguments.Path();
    private readonly Option<bool> _force = new("--force") { Description = "Also replace a draft by others" };

    public DeleteCommand()
        : base("delete", "Make a draft that removes a whole configuration when it is published.")
    {
        Add(_path);
        Add(_force);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord config delete orders/prod@zone=eu-1"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var condition = new DraftCondition
        {
            Author = call.Author,
            IfMatch = call.Get(_force) ? DraftCondition.Anything : null,
        };
        var draft = await call.Client.Configs.PutDraftAsync(call.Get(_path), document: null, condition, stop);
        return await DraftReport.WriteAsync(call, draft, stop);
    }
}
