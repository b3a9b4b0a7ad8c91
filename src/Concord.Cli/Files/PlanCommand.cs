using System.CommandLine;
using Concord.Cli.AccessFiles;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Protocol.V1;

namespace Concord.Cli.Files;

internal sealed class PlanCommand : CliCommand
{
    private readonly Argument<string> _directory = ConfigDirectory.Argument();
    private readonly Option<bool> _prune = PruneOption();
    private readonly SelectionOptions _selection = new();
    private readonly AccessOptions _access = new();
    private readonly Option<bool> _exitCode = new("--exit-code")
    {
        Description = "Exit with code 7 if there are changes, 0 if there are none",
    };

    public PlanCommand()
        : base("plan", "Show what applying a directory would change, and which manual changes it would overwrite.")
    {
        Add(_directory);
        _selection.AddTo(this);
        Add(_prune);
        _access.AddTo(this);
        Add(_exitCode);
        Add(new OutputOption(OutputFormat.Table, OutputFormat.Json, OutputFormat.Markdown));
    }

    public static ApplyResult NoSettings { get; } = ApplyResult.Of(new());

    public override IReadOnlyList<string> Examples { get; } =
    ["concord plan ./config --exit-code", "concord plan ./config -o markdown"];

    public static Option<bool> PruneOption() =>
        new("--prune")
        {
            Description = "Delete configurations that have no file, in the applications that appear in the directory",
        };

    /// <summary>An error gets the line of its file.</summary>
    public static async Task<ApplyResult> RequestAsync(
        Invocation call,
        ConfigDirectory directory,
        ApplyConfigsRequest options,
        CancellationToken stop
    )
    {
        if (directory.Count == 0)
        {
            return NoSettings;
        }

        if (directory.Count > 500 && !call.WantsJson)
        {
            call.ErrorScreen.Hint($"Comparing {directory.Count} files…");
        }

        try
        {
            var request = new ApplyConfigsRequest(options) { Applications = { directory.Applications } };
            var result = ApplyResult.Of(
                await call.PatientClient.Bulk.ApplyFilesAsync(request, cancellationToken: stop)
            );
            call.Source = result.Failure is { } failure ? directory.SourceOf(ErrorReport.Of(failure).Path) : null;
            return result;
        }
        catch (ConcordServerException refused)
        {
            call.Source = directory.SourceOf(ErrorReport.Of(refused).Path);
            throw;
        }
    }

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var directory = _access.Read(call, call.Get(_directory));
        var options = new ApplyConfigsRequest
        {
            Selection = _selection.Of(call, directory),
            Author = call.Author,
            DryRun = true,
            Prune = call.Get(_prune),
        };
        var access = await _access.PlanAsync(call, directory, stop);
        var plan = await RequestAsync(call, directory, options, stop);
        PlanReport.Write(call, plan, access);
        if (plan.Refusal is { } refusal)
        {
            throw refusal;
        }

        if (!call.Get(_exitCode))
        {
            return ExitCode.Ok;
        }

        // Neither 0 nor 7 would be true of entries that were not compared.
        access?.RequirePermitted();
        return plan.Items.Count > 0 || access?.Changes.Count > 0 ? ExitCode.Differences : ExitCode.Ok;
    }
}
