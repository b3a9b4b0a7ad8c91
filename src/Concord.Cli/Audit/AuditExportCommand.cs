using Concord.Cli.Output;

namespace Concord.Cli.Audit;

internal sealed class AuditExportCommand : CliCommand
{
    private readonly AuditFilterOptions _filter = new();

    public AuditExportCommand()
        : base(
            "export",
            "Print entries as JSON, one on each line, oldest first. With a filter, the exported hash chain has gaps."
        )
    {
        _filter.AddTo(this);
        Add(new OutputOption(OutputFormat.Json) { Description = "With json, errors are JSON too" });
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord audit export", "concord audit export --after 1200"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        await foreach (var entry in call.Client.Audit.ReadAsync(_filter.Read(call) with { OldestFirst = true }, stop))
        {
            call.WriteJson(entry, OutputJson.Lines.AuditEntry);
        }

        return ExitCode.Ok;
    }
}
