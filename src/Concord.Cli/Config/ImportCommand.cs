using System.CommandLine;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Migration.Model;

namespace Concord.Cli.Config;

/// <summary>The JSON form of an import.</summary>
internal sealed record ImportResult(
    IReadOnlyList<ImportedFile> Imported,
    IReadOnlyList<FailedFile> Failed,
    IReadOnlyList<string> Skipped
);

internal sealed record ImportedFile(string File, ConfigurationPath Path, IReadOnlyList<string>? Notes);

internal sealed record FailedFile(string File, ErrorJson Error);

internal sealed class ImportCommand : CliCommand, IStoreCommand
{
    /// <summary>A note with more keys would be hard to read.</summary>
    private const int KeysShown = 5;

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

    public bool LacksStoreKey(ParseResult parsed) => NamesStore(parsed) && parsed.GetValue(_store.Key) is null;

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

        var reading = new DocumentReadOptions(call.Get(_format), call.Get(_encoding), call.Get(_references));
        var failed = new List<FailedFile>();
        var exitCode = ExitCode.Ok;
        var (parts, left) = isSpringCloud
            ? await SpringCloudFolder.ReadAsync(call, source, reading, scope, call.Get(_store.Force), TryAsync, stop)
            : await ReadAsync(await ImportFiles.FindAsync(call, source, reading.Format, scope, stop));
        parts = await SecretKeysOption.MarkAsync(call, parts, stop);
        var imported = new List<ImportedFile>();
        var taken = new Dictionary<string, string>(StringComparer.Ordinal);

        // The defaults come first, so that the notes of an environment can say what it loses of them.
        foreach (var part in parts.OrderBy(static part => !part.Target.IsForAllEnvironments))
        {
            await TryAsync(part.Source, async () =>
            {
                Take(taken, part);
                call.Source = new(part.File, part.Document.Content);
                imported.Add(await PutAsync(call, part, stop));
            });
        }

        Finish(call, new(imported, failed, [.. left.Select(skipped => skipped.File)]), left);
        return exitCode;

        async Task<(List<ImportPart>, IReadOnlyList<SkippedFile>)> ReadAsync(ImportFiles files)
        {
            var read = new List<ImportPart>();
            foreach (var file in files.Found)
            {
                var ofFile = reading with { Format = file.Format, IsOneOfSeveral = files.Found.Count > 1 };
                await TryAsync(file.File, async () =>
                    read.AddRange(
                        YamlParts.Of(file, await DocumentFiles.ReadAsync(call, file.File, ofFile, stop), scope)
                    )
                );
            }

            read = await SpringCloudFolder.RecogniseAsync(call, source, scope, YamlParts.JoinVariables(read), stop);
            return (
                read.ConvertAll(part => part.WithNotes(SpringDocument.RelaxedSpellings(part, read))),
                files.Skipped
            );
        }

        // The import continues after a bad file, so people learn about all bad files at once.
        async Task TryAsync(string file, Func<Task> step)
        {
            call.Source = null;
            try
            {
                await step();
            }
            catch (Exception exception)
                when (exception
                        is CommandException
                            or MigrationException
                            or ConcordServerException { IsTransient: false }
                )
            {
                var report = ErrorReport.Of(exception, call)!;
                failed.Add(new(file, ErrorJson.Of(report)));
                exitCode = exitCode == ExitCode.Ok ? report.ExitCode : exitCode;
                if (!call.WantsJson)
                {
                    report.WriteText(call.ErrorScreen, call.Source);
                }
            }
        }
    }

    /// <summary>
    /// Refuses a part that would replace a part of another file. The names of the files do not show this if they hold
    /// several documents or are ConfigMaps.
    /// </summary>
    private static void Take(Dictionary<string, string> taken, ImportPart part)
    {
        if (!taken.TryAdd(part.Target.Identity, part.File))
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{taken[part.Target.Identity]} and {part.File} would both become {part.Target.Path}.",
                "Put them together into one document, or use 'concord migrate', which knows their order."
            );
        }
    }

    private async Task<ImportedFile> PutAsync(Invocation call, ImportPart part, CancellationToken stop)
    {
        // The entries of a ConfigMap were not known yet when the files got their targets.
        var path = (part.IsOfConfigMap ? await part.Target.OrExistingAsync(call, stop) : part.Target).Path;
        await ReplacedDocument.ConfirmAsync(call, path, part.Document.Format, stop);
        var lost = await LostOfListsAsync(call, part, stop);
        var draft = await call.Client.Configs.PutDraftAsync(path, part.Document, _store.ConditionOf(call), stop);
        List<string> notes = [.. draft.Notes ?? [], .. part.Notes, .. lost];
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

    /// <summary>
    /// .NET merges a list of appsettings.Production.json with that of appsettings.json, element by element. In Concord
    /// it replaces the whole list. The server does not warn of this, because a whole list is usually meant so.
    /// </summary>
    private static async Task<List<string>> LostOfListsAsync(Invocation call, ImportPart part, CancellationToken stop)
    {
        if (part is not { Document.Format: DocumentFormat.Json, Target.IsOfEnvironment: true })
        {
            return [];
        }

        var own = FileSettings.Of(part.Document);
        var keys = own.Select(static one => one.Key).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var lists = own.Where(IsElement).Select(static one => one.ListOrKey).ToHashSet(keys.Comparer);
        var defaults = new ConfigurationPath(part.Target.Path.Application, ConfigurationPath.DefaultEnvironment);
        if (
            lists.Count == 0
            || part.Target.IsForAllEnvironments
            || await ReplacedDocument.PresentAsync(call, defaults, stop) is not { } lower
        )
        {
            return [];
        }

        return
        [
            .. FileSettings
                .Of(lower)
                .Where(one => IsElement(one) && !one.Key.EndsWith("[]", StringComparison.Ordinal))
                .Where(one => lists.Contains(one.ListOrKey) && !keys.Contains(one.Key))
                .GroupBy(static one => one.ListOrKey, static one => $"'{one.Key}'")
                .Select(list =>
                    $"The list '{list.Key}' replaces the whole list of {defaults}, while .NET merges the two files "
                    + $"element by element. Services will lose {string.Join(", ", list.Take(KeysShown))}"
                    + (list.Count() > KeysShown ? $" and {list.Count() - KeysShown} more" : "")
                    + ". To keep that, write the whole list here."
                ),
        ];

        static bool IsElement(FileSetting setting) => setting.Key.Contains('[', StringComparison.Ordinal);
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
