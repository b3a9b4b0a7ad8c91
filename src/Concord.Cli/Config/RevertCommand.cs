using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class RevertCommand : CliCommand
{
    private readonly Argument<long?> _release = NumberOption.Release("RELEASE", "The release to take back");
    private readonly Argument<string[]> _keys = new("KEY")
    {
        Description = "Only these keys or groups. Default: all that the release has changed",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<ReleaseTarget[]> _targets = new("--in")
    {
        HelpName = "APP/ENV[/NAME]",
        Description = "Only this environment or configuration of the release. Can be repeated",
        CustomParser = ConfigArguments.Targets(required: true).CustomParser!,
    };
    private readonly UndoArguments _undo = new();

    public RevertCommand()
        : base("revert", "Undo the changes of one release, and keep those of later releases.")
    {
        Add(_release);
        Add(_keys);
        Add(_targets);
        _undo.AddTo(this);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord config revert 37 --dry-run", "concord config revert 37 Pricing:Discount -m 'Discount was wrong'"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var release = call.Get(_release)!.Value;
        var undo = new UndoOptions
        {
            Revert = release,
            Keys = call.GetOptional(_keys) ?? [],
            Targets = call.Get(_targets) ?? [],
        };
        var result = await _undo.RunAsync(call, undo, stop);
        return await _undo.ReportAsync(call, result.Release, $"it reverts release {release}", stop);
    }
}
