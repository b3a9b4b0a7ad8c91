using System.CommandLine;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>The JSON form of an import.</summary>
internal sealed record ImportResult(
    IReadOnlyList<ImportedFile> Imported,
    IReadOnlyList<FailedFile> Failed,
    IReadOnlyList<string> Skipped
);

internal sealed record ImportedFile(string File, ConfigurationPath Path, IReadOnlyList<string>? Notes);

internal sealed record FailedFile(string File, ErrorJson Error);

internal sealed class ImportCommand : CliCommand
{
    private readonly Argument<string> _source = new("DIR|FILE|URL")
    {
        Description =
            "A file, a directory of files, or a store (redis://HOST:PORT, etcd://HOST:PORT, zookeeper://HOST:PORT). "
            + "A file NAME[@LABEL=VALUE,…].EXT becomes the configuration NAME. "
            + "appsettings.json and application.yml become the configuration that services read by default",
    };

    private readonly Argument<Scope> _scope = new("APP/ENV")
    {
        Description =
            "Where the drafts go; "
            + "with 'default' as ENV, appsettings.Production.json and application-prod.yml go to their environment",
        CustomParser = result =>
        {
            var text = result.Tokens.Single().Value;
            if (text.Split('/') is [{ Length: > 0 } application, { Length: > 0 } environment])
            {
                return new Scope(application, environment);
            }

            result.AddError($"'{text}' is not APP/ENV");
            return default;
        },
    };

    private readonly Option<DocumentFormat> _format = DocumentFiles.FormatOption(
        "The format of the file. Default: by its extension"
    );

    private readonly Option<bool> _springCloud = new("--spring-cloud")
    {
        Description =
            "The directory is a folder of Spring Cloud Config. APP[-PROFILE].yml goes to APP. "
            + "application[-PROFILE].yml goes to the application 'shared', which APP imports",
    };

    private readonly Option<string?> _encoding = DocumentFiles.EncodingOption();
    private readonly Option<string?> _references = DocumentFiles.ReferencesOption();
    private readonly ConfirmOption _confirm = new(ImportJob.Differences);
    private readonly StoreImport _store = new();

    public ImportCommand()
        : base(
            "import",
            "Make drafts from files or from another store. Nothing reaches a service before 'concord config publish'."
        )
    {
        Add(_source);
        Add(_scope);
        Add(_format);
        Add(_encoding);
        Add(_references);
        Add(_springCloud);
        Add(_confirm);
        Add(SecretKeysOption.Create());
        Add(_store.Key);
        Add(_store.Separator);
        Add(_store.Tls);
        Add(_store.DryRun);
        Add(_store.Force);
        Add(ReplacedDocument.YesOption());
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord config import ./config orders/prod",
        "concord config import appsettings.json orders/default",
        "concord config import ./config-repository orders/default --spring-cloud",
        "concord config import redis://127.0.0.1:6379 orders/prod --dry-run",
    ];

    private bool NamesStore(ParseResult parsed) =>
        !parsed.GetValue(_springCloud) && StoreImport.IsStore(parsed.GetRequiredValue(_source));

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var scope = call.Get(_scope);
        var (source, isSpringCloud) = (call.Get(_source), call.Get(_springCloud));
        if (NamesStore(call.Parsed))
        {
            return await _store.RunAsync(
                call,
                source,
                scope,
                new(call.Get(_format), null, call.Get(_references)),
                stop
            );
        }

        if (
            call.Get(_store.DryRun)
            || call.Get(_store.Key) is not null
            || call.Get(_store.Separator) is not null
            || call.Get(_store.Tls) is not null
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                "--store-tls, --store-key, --separator and --dry-run are for stores.",
                "Files become drafts: "
                    + "review them with 'concord config diff', or delete them with 'concord config discard'."
            );
        }

        var job = new ImportJob(call, source, scope, new(call.Get(_format), call.Get(_encoding), call.Get(_references)))
        {
            AcceptsDifferences = _confirm.Words(call).Contains(ImportJob.Differences),
        };
        var parts = isSpringCloud
            ? await SpringCloudFolder.ReadAsync(job, call.Get(_store.Force), stop)
            : await ImportReader.ReadAsync(job, stop);
        parts = await SecretKeysOption.MarkAsync(call, parts, stop);
        var imported = new List<ImportedFile>();

        // The defaults come first, because the server checks the draft of an environment against them.
        foreach (
            var part in parts.OrderBy(static part => part.Path.Environment != ConfigurationPath.DefaultEnvironment)
        )
        {
            await job.TryAsync(part.File, async () => imported.Add(await PutAsync(call, part, stop)));
        }

        Finish(call, new(imported, job.Failed, [.. job.Skipped.Select(skipped => skipped.File)]), job.Skipped);
        return job.ExitCode;
    }

    private async Task<ImportedFile> PutAsync(Invocation call, ImportPart part, CancellationToken stop)
    {
        call.Source = new(part.File, part.Document.Content);
        await ReplacedDocument.ConfirmAsync(call, part.Path, part.Document.Format, stop);
        var draft = await call.Client.Configs.PutDraftAsync(part.Path, part.Document, _store.ConditionOf(call), stop);
        List<string> notes = [.. draft.Notes ?? [], .. part.Notes];
        if (!call.WantsJson)
        {
            call.Screen.Line("Draft of ", Ink.Strong(draft.Path.ToString()), Ink.Dim($"  from {part.File}"));
            foreach (var note in notes)
            {
                call.ErrorScreen.Line(new Ink("note: ", Palette.Warning), $"{part.File}: ", Visible.Of(note));
            }
        }

        return new(part.File, draft.Path, notes.Count > 0 ? notes : null);
    }

    private static void Finish(Invocation call, ImportResult result, IReadOnlyList<SkippedFile> left)
    {
        if (call.WantsJson)
        {
            call.WriteJson(result, OutputJson.Pretty.ImportResult);
            return;
        }

        foreach (var (file, reason) in left)
        {
            call.ErrorScreen.Line(new Ink("skipped: ", Palette.Warning), $"{file}: {reason}");
        }

        var failures = result.Failed.Count > 0 ? $", {result.Failed.Count} failed" : "";
        call.Screen.Line(Ink.Dim($"{result.Imported.Count} imported{failures}"));
        if (result.Imported.Count > 0)
        {
            call.Screen.Hint(
                $"Look:  concord config diff "
                    + $"{result.Imported[0].Path.Application}/{result.Imported[0].Path.Environment}"
            );
        }

        var others = result
            .Imported.Select(file => file.Path.Name)
            .Where(name => name is not (ConfigurationPath.DefaultName or "imports"))
            .Distinct()
            .ToList();
        if (others.Count > 0)
        {
            call.Screen.Hint(
                $"Services read only '{ConfigurationPath.DefaultName}' unless they name others: "
                    + $" Concord:Names={string.Join(',', others.Prepend(ConfigurationPath.DefaultName))}"
            );
        }
    }
}
