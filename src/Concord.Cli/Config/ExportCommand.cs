using System.CommandLine;
using Concord.Cli.Files;
using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>The JSON form of an export: the documents themselves, or with --to the files they went to.</summary>
internal sealed record ExportedConfigurations(IReadOnlyList<ExportedConfiguration> Configurations);

/// <param name="References">keep if the document keeps its <c>${…}</c>, as in REST. Otherwise null.</param>
internal sealed record ExportedConfiguration(
    ConfigurationPath Path,
    DocumentFormat Format,
    long Release,
    string? References,
    string? Content,
    string? File
);

internal sealed class ExportCommand : CliCommand
{
    private readonly Argument<string?> _target = new("APP[/ENV[/NAME]]")
    {
        Description = "An application, an environment, or one configuration (with @LABEL=VALUE,… an overlay)",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<bool> _all = new("--all")
    {
        Description = "All applications. Like a whole APP, they are saved as APP/ENV/NAME.EXT for 'concord apply'",
    };
    private readonly Option<bool> _access = new("--access")
    {
        Description = "With --all: also roles, shares, trust rules and policies, as concord-access.yaml",
    };
    private readonly Option<bool> _flags = new("--flags")
    {
        Description = "With --all or APP: also the documents of feature flags, so that the files manage them",
    };
    private readonly Option<string?> _to = new("--to")
    {
        HelpName = "DIR",
        Description =
            "Write one file per configuration here instead of printing; 'concord config import' reads them back",
    };

    private readonly Option<long?> _release = NumberOption.Create(
        "--release",
        "RELEASE",
        "Use the settings as they were when this release was published. Default: the newest",
        min: 1
    );

    public ExportCommand()
        : base("export", "Print or save configurations as they were written, with their comments.")
    {
        Add(_target);
        Add(_all);
        Add(_access);
        Add(_flags);
        Add(_to);
        Add(_release);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord config export orders/prod/limits",
        "concord config export orders/prod --to ./backup",
        "concord config export --all --to ./config",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var target = call.GetOptional(_target);
        if (target is null != call.Get(_all))
        {
            throw new CommandException(ExitCode.Usage, "Give either APP[/ENV[/NAME]] or --all.");
        }

        if (call.Get(_access) && target is not null)
        {
            throw new CommandException(ExitCode.Usage, "--access is for the whole cluster.", "Use it with --all.");
        }

        if (target?.Contains('/', StringComparison.Ordinal) != true)
        {
            return call.Get(_to) is { Length: > 0 } root && call.Get(_release) is null
                ? await DirectoryExport.RunAsync(call, target, root, call.Get(_access), call.Get(_flags), stop)
                : throw new CommandException(
                    ExitCode.Usage,
                    "Whole applications are exported with --to DIR, and without --release."
                );
        }

        var published = await FindAsync(call, ConfigArguments.TargetOf(target), stop);
        if (call.Get(_to) is { } directory)
        {
            await SaveAsync(call, directory, published, stop);
        }
        else if (call.WantsJson)
        {
            call.WriteJson(
                new([.. published.Select(one => Describe(one, one.Document.Content, file: null))]),
                OutputJson.Pretty.ExportedConfigurations
            );
        }
        else
        {
            Print(call, published);
        }

        return ExitCode.Ok;
    }

    private async Task<IReadOnlyList<PublishedConfiguration>> FindAsync(
        Invocation call,
        ReleaseTarget target,
        CancellationToken stop
    )
    {
        var configs = call.Client.Configs;
        var wanted = call.Get(_release);

        // Each document is read at the release that the list names, so a publish in between cannot mix two states.
        IEnumerable<(ConfigurationPath Path, long Release)> listed = target.Name is not null
            ? [(new ConfigurationPath(target.Application, target.Environment, target.Name, target.Labels), 0L)]
            : (await configs.ListConfigurationsAsync(target.Application, target.Environment, wanted ?? 0, stop))
                .Where(static one => one.Release > 0)
                .Select(static one => (one.Path, one.Release));
        var published = new List<PublishedConfiguration>();
        foreach (var (path, release) in listed)
        {
            if (await configs.GetConfigurationAsync(path, wanted ?? release, stop) is { Published: { } one })
            {
                published.Add(one);
            }
        }

        return published.Count > 0
            ? published
            : throw new CommandException(
                ExitCode.NotFound,
                $"Nothing is published at "
                    + $"{target.Application}/{target.Environment}{(target.Name is null ? "" : "/" + target.Name)}.",
                $"List the configurations: concord config list {target.Application}"
            );
    }

    private static void Print(Invocation call, IReadOnlyList<PublishedConfiguration> published)
    {
        if (published.Count > 1)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"There are {published.Count} configurations: {string.Join(", ", published.Select(one => one.Path))}.",
                "Name one of them, save all with --to DIR, or print all with -o json."
            );
        }

        var content = published[0].Document.Content;
        RenderedDocument.WriteText(call.Host.Out, call.Host.OutIsTerminal ? Visible.Lines(content) : content);
    }

    private static async Task SaveAsync(
        Invocation call,
        string directory,
        IReadOnlyList<PublishedConfiguration> published,
        CancellationToken stop
    )
    {
        var saved = new List<ExportedConfiguration>();
        try
        {
            var files = published.Select(one => Path.Combine(directory, FileNameOf(one))).ToList();
            Directory.CreateDirectory(directory);
            await ClaimAsync(directory, published[0].Path, stop);
            foreach (var (one, file) in published.Zip(files))
            {
                await File.WriteAllTextAsync(file, one.Document.Content, stop);
                await ExportMark.WriteAsync(file, one.Document, stop);
                saved.Add(Describe(one, content: null, file));
            }
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ExitCode.Failure, $"'{directory}' cannot be written: {exception.Message}");
        }

        if (call.WantsJson)
        {
            call.WriteJson(new(saved), OutputJson.Pretty.ExportedConfigurations);
            return;
        }

        foreach (var one in saved)
        {
            call.Screen.Line(Ink.Strong(one.File!), Ink.Dim($"  {one.Path}, release {one.Release}"));
        }
    }

    /// <summary>The files of all environments have the same names, so the directory remembers whose it has.</summary>
    private static async Task ClaimAsync(string directory, ConfigurationPath path, CancellationToken stop)
    {
        var (file, origin) = (Path.Join(directory, ".exported.from"), $"{path.Application}/{path.Environment}");
        if (File.Exists(file) && (await File.ReadAllTextAsync(file, stop)).Trim() is var earlier && earlier != origin)
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"'{directory}' has an export of {earlier}, whose files have the same names as those of {origin}.",
                $"Choose another directory, or delete '{file}' to overwrite them."
            );
        }

        await File.WriteAllTextAsync(file, origin + "\n", stop);
    }

    private static ExportedConfiguration Describe(PublishedConfiguration one, string? content, string? file) =>
        new(
            one.Path,
            one.Document.Format,
            one.Release,
            one.Document.KeepsReferences is true ? "keep" : null,
            content,
            file
        );

    /// <summary>The names come from a server, so they must not lead out of the directory.</summary>
    private static string FileNameOf(PublishedConfiguration one)
    {
        var name = one.Path.LocalName + DocumentFormats.ExtensionOf(one.Document.Format);
        return name.AsSpan().IndexOfAny(Path.GetInvalidFileNameChars()) < 0
            ? name
            : throw new CommandException(
                ExitCode.Failure,
                $"'{name}' cannot be the name of a file.",
                "Export this configuration without --to and save the output."
            );
    }
}
