using Concord.Cli.Errors;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Migration.Planning;

namespace Concord.Cli.Config;

/// <summary>A document that becomes a draft.</summary>
/// <param name="File">How messages name it: the file, and the place in the file.</param>
internal sealed record ImportPart(string File, ConfigurationPath Path, ConfigurationDocument Document)
{
    /// <summary>What the user should know, in addition to the notes of the server.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];
}

/// <summary>One import of files: what it is asked for, and which files it has left out or refused.</summary>
internal sealed record ImportJob(Invocation Call, string Source, Scope Scope, DocumentReadOptions Reading)
{
    /// <summary>The word of --confirm.</summary>
    public const string Differences = "differences";

    /// <summary>A longer refusal would be hard to read.</summary>
    private const int DifferencesShown = 5;

    public bool AcceptsDifferences { get; init; }

    public bool IsForAllEnvironments =>
        ImportTarget.EnvironmentOf(Scope.Environment!) == ConfigurationPath.DefaultEnvironment;

    public List<SkippedFile> Skipped { get; } = [];

    public List<FailedFile> Failed { get; } = [];

    /// <summary>That of the first failure.</summary>
    public ExitCode ExitCode { get; private set; } = ExitCode.Ok;

    /// <summary>The import continues after a bad file, so people learn about all bad files at once.</summary>
    public async Task TryAsync(string file, Func<Task> step)
    {
        Call.Source = null;
        try
        {
            await step();
        }
        catch (Exception exception)
            when (exception is CommandException or MigrationException or ConcordServerException { IsTransient: false })
        {
            var report = ErrorReport.Of(exception, Call)!;
            Failed.Add(new(file, ErrorJson.Of(report)));
            ExitCode = ExitCode == ExitCode.Ok ? report.ExitCode : ExitCode;
            if (!Call.WantsJson)
            {
                report.WriteText(Call.ErrorScreen, Call.Source);
            }
        }
    }

    /// <exception cref="CommandException">There are differences, and the user has not accepted them.</exception>
    public void RefuseUnlessConfirmed(List<string> differences)
    {
        if (differences.Count > 0 && !AcceptsDifferences)
        {
            throw new CommandException(
                ExitCode.Usage,
                "Services would get other settings than the files gave them. "
                    + string.Join(' ', differences.Take(DifferencesShown))
                    + (
                        differences.Count > DifferencesShown
                            ? $" There are {differences.Count - DifferencesShown} more."
                            : ""
                    ),
                $"Change the files, or accept this with --confirm {Differences}."
            )
            {
                Code = Differences,
            };
        }
    }

    /// <summary>Layers depend on each other, so a difference refuses all documents of the plan.</summary>
    /// <exception cref="CommandException">Services would get other settings than the files gave them.</exception>
    public List<ImportPart> PartsOf(MigrationPlan plan, Func<ConfigPath, ConfigurationPath> pathOf)
    {
        var files = plan.Documents.ToDictionary(
            static one => one.Path.Text,
            one => one.Sources.Count > 0 ? string.Join(" and ", one.Sources) : Source
        );

        // Encrypted values are differences for a migration. Here the server refuses them at the publish.
        List<string> differences =
        [
            .. plan.Notes.Where(static one => one.IsDifference).Select(static one => $"{one.Source}: {one.Text}"),
            .. plan
                .Differences.Where(static one => one.OnlyOwnClients || one.Key.Length == 0)
                .Select(one =>
                    files.GetValueOrDefault(one.Path, one.Path)
                    + (one.Key.Length > 0 ? $", '{one.Key}': " : ": ")
                    + one.Reason
                ),
        ];
        RefuseUnlessConfirmed(differences);
        var notes = plan
            .Notes.Where(static one => !one.IsDifference)
            .ToLookup(static one => one.Source, static one => one.Text);
        return
        [
            .. plan.Documents.Select(one => new ImportPart(
                files[one.Path.Text],
                pathOf(one.Path),
                one.Document.ToClient() with
                {
                    KeepsReferences = Reading.KeepsReferences ?? one.Document.KeepsReferences,
                }
            )
            {
                Notes = [.. one.Sources.Append(one.Path.Text).SelectMany(name => notes[name])],
            }),
        ];
    }
}
