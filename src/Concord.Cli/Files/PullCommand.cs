using System.CommandLine;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Files;

internal sealed class PullCommand : CliCommand
{
    private readonly Argument<string> _directory = ConfigDirectory.Argument();
    private readonly SelectionOptions _selection = new();

    public PullCommand()
        : base("pull", "Merge the changes that were made by hand into a directory. Edits of its files are kept.")
    {
        Add(_directory);
        _selection.AddTo(this);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord pull ./config", "concord pull ./config --app orders --env prod"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var directory = new ConfigDirectory(call.Get(_directory), withAccess: false);
        var result = new DirectoryPull(directory).Write(await RequestAsync(call, directory, stop));
        if (call.WantsJson)
        {
            call.WriteJson(result, OutputJson.Pretty.PullResult);
        }
        else
        {
            Print(call.Screen, result);
        }

        return result.Conflicts is [var first, ..]
            ? throw new CommandException(
                ExitCode.Conflict,
                $"{first.Path} was changed both by hand and in its file, so the file stays as it is.",
                "To take the change by hand, copy the published values into the file and pull again. "
                    + $"To overwrite it, apply with --force {first.Path}."
            )
            : ExitCode.Ok;
    }

    private static void Print(Screen screen, PullResult result)
    {
        foreach (
            var (verb, files) in (IEnumerable<(string, List<PulledFile>)>)
                [("merged", result.Merged), ("removed", result.Removed), ("conflict", result.Conflicts)]
        )
        {
            files.ForEach(one =>
                screen.Line(
                    Visible.Of($"{verb}: {one.File}{(one.Keys.Count > 0 ? $": {string.Join(", ", one.Keys)}" : "")}")
                )
            );
        }

        screen.Line(
            Ink.Strong(
                result is { Merged: [], Removed: [], Conflicts: [] }
                    ? "No file needs a change."
                    : $"Files: {result.Merged.Count} merged, {result.Removed.Count} removed, "
                        + $"{result.Conflicts.Count} in conflict."
            )
        );
    }

    /// <summary>An error gets the line of its file.</summary>
    private async Task<V1.PullFilesResponse> RequestAsync(
        Invocation call,
        ConfigDirectory directory,
        CancellationToken stop
    )
    {
        try
        {
            return await call.PatientClient.Bulk.PullFilesAsync(
                new() { Applications = { directory.Applications }, Selection = _selection.Of(call, directory) },
                cancellationToken: stop
            );
        }
        catch (ConcordServerException refused)
        {
            call.Source = directory.SourceOf(ErrorReport.Of(refused).Path);
            throw;
        }
    }
}
