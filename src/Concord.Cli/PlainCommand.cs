using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli;

/// <summary>A command that takes only names. Its work gets them in their order.</summary>
internal sealed class PlainCommand : CliCommand
{
    private readonly Func<Invocation, string[], CancellationToken, Task<ExitCode>> _run;

    /// <param name="example">Such as "concord user delete ann". Its third word is the name of the command.</param>
    public PlainCommand(
        string example,
        string description,
        (string Name, string Description)[] names,
        Func<Invocation, string[], CancellationToken, Task<ExitCode>> run
    )
        : base(example.Split(' ')[2], description)
    {
        (_run, Examples) = (run, [example]);
        Array.ForEach(names, one => Add(new Argument<string>(one.Name) { Description = one.Description }));
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; }

    protected override Task<ExitCode> RunAsync(Invocation call, CancellationToken stop) =>
        _run(call, [.. Arguments.Cast<Argument<string>>().Select(one => call.Get(one))], stop);
}
