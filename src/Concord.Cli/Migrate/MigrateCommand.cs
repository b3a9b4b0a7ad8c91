using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Output;
using Concord.Cli.Snapshot;
using Concord.Client.Configs;
using Concord.Documents.Foreign;
using Concord.Migration.Comparing;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Sources;
using Concord.Protocol.V1;

namespace Concord.Cli.Migrate;

internal sealed class MigrateCommand : CliCommand
{
    private readonly Argument<string> _path = new("PATH")
    {
        Description = "The export: a folder, a zip archive or a file",
    };

    private readonly Option<string> _from = new("--from")
    {
        HelpName = "SYSTEM",
        Description = $"The old system: {string.Join(", ", SourceSystems.All)}",
        Required = true,
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only report, and make no drafts" };
    private readonly Option<string?> _environment = new("--environment")
    {
        HelpName = "ENV",
        Description = "The environment of settings that name none, such as a Nacos namespace. Default: default",
    };

    private readonly Option<string[]> _applications = Several(
        "--application",
        "NAME",
        "An application that the export does not name clearly"
    );
    private readonly Option<string[]> _profiles = Several(
        "--profile",
        "NAME",
        "A profile that is not recognised, or a combination such as prod,mysql"
    );
    private readonly Option<string[]> _shared = Several(
        "--shared",
        "NAME",
        "Settings that all services read besides 'application'; later ones win"
    );
    private readonly Option<string[]> _exclude = Several(
        "--exclude",
        "PATTERN",
        "Leave out this file or folder; * stands for any text"
    );
    private readonly Option<string[]> _searchPaths = Several(
        "--search-paths",
        "PATTERN",
        "The Config Server's search-paths, such as {application}; / if it has none. Default: a guess"
    );
    private readonly Option<string?> _prefix = new("--prefix")
    {
        HelpName = "FOLDER",
        Description = "The folder of Consul that holds the applications. Default: config, or the top",
    };

    private readonly Option<string?> _namespace = new("--namespace")
    {
        HelpName = "ID",
        Description = "The namespace id that Nacos clients send. Default: the environment, or public",
    };
    private readonly Option<string?> _encoding = DocumentFiles.EncodingOption();
    private readonly Option<bool> _secrets = new("--secrets")
    {
        Description = "Store the values that look like credentials as secrets",
    };
    private readonly Option<bool> _force = new("--force")
    {
        Description = "Replace configurations that exist with other content",
    };
    private readonly Option<bool> _exitCode = new("--exit-code")
    {
        Description = "Exit with 7 if a service gets another value than before, or if a name was not compared",
    };
    private readonly CompareOptions _compare = new();

    public MigrateCommand()
        : base("migrate", "Make drafts from another system's export, and check that each service keeps its values.")
    {
        Add(_path);
        Add(_from.AcceptOnlyFromAmong([.. SourceSystems.All]));
        Add(_compare.Url);
        Add(_compare.Credentials);
        Add(_dryRun);
        Add(_secrets);
        Add(_environment);
        Add(_applications);
        Add(_profiles);
        Add(_shared);
        Add(_prefix);
        Add(_searchPaths);
        Add(_namespace);
        Add(_exclude);
        Add(_encoding);
        Add(_force);
        Add(_exitCode);
        Add(Question.YesOption("Do not ask about credentials"));
        Add(OutputOption.TableOrJson());
        OnlyFor(_compare.Url, "spring", "nacos", "apollo", "consul");
        OnlyFor(_prefix, "consul");
        OnlyFor(_searchPaths, "spring");
        OnlyFor(_namespace, "nacos");
        OnlyFor(_shared, "spring", "nacos", "consul");
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord migrate --from spring ./config-repository --compare-with http://config:8888 --dry-run",
        "concord migrate --from nacos nacos_config_export.zip --environment prod --secrets",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var (export, options) = (Open(call), OptionsOf(call));
        var source = Read(call, export, options, stop);
        var present = await PresentSettings.ReadAsync(call, stop);
        options = options with { Earlier = present.ToState().AsEarlierParts(isReplaced: call.Get(_force)) };
        if (source.System is ForeignSystems.Apollo or ForeignSystems.Consul && options.Earlier.Names.All.Count > 0)
        {
            // The first reading reports a malformed export without a server.
            source = Read(call, export, options, stop);
        }

        var old = await _compare.AskAsync(call, source, export, options, stop);
        var clear = call.Get(_secrets) ? old?.Decrypted() : null;
        if (clear is { Count: > 0 })
        {
            source = Read(call, clear.PutInto(export), options, stop);
        }

        var plan = Protected(progress => Planner.Plan(source, present.ToState(), progress));
        var credentials = plan.Documents.Sum(static one => one.Credentials.Count);
        var encrypts =
            call.Get(_secrets)
            || (
                credentials > 0
                && !call.Get(_dryRun)
                && Question.CanAsk(call)
                && await Question.AskAsync(
                    call,
                    $"Store the values that look like credentials ({credentials}) as secrets?",
                    stop
                )
            );
        if (!call.Get(_force) && present.MayBeMerged(plan) && await ConflictsAsync(plan))
        {
            // Only the server can tell whether the values are equal, because it alone knows the secrets.
            var merged = Protected(progress => Planner.PlanMerged(source, present.ToState(), progress));
            plan = await ConflictsAsync(merged) ? plan : merged;
        }

        var drafts = await WriteAsync(call, plan, encrypts, call.Get(_dryRun), stop);
        plan = plan.ConfirmedBy(present.With(Having(plan, drafts, DraftEffect.Created, DraftEffect.Changed)));
        var report = MigrationReport.Of(source, plan, drafts, encrypts) with { DryRun = call.Get(_dryRun) };
        report = old is null
            ? report.WithoutOldServer(source)
            : Compared(call, report, old, source, present, plan, drafts);
        if (!report.DryRun && drafts.Any(static one => one.Effect != DraftEffect.AlreadyPublished))
        {
            report = report with
            {
                PublishCommand = $"concord config publish --all -m 'Migrate from {call.Get(_from)}'",
            };
            var own = await call.PatientClient.Bulk.ListOwnDraftsAsync(call.Author, stop);
            report = report.WithNotesOnOwnDrafts(own, drafts);
        }

        if (call.WantsJson)
        {
            call.WriteJson(report, OutputJson.Pretty.MigrationReport);
        }
        else
        {
            MigrationPrinter.Print(call.Screen, report);
        }

        var isProved = report.Differences.Count == 0 && report.NotCompared.Count == 0;
        return call.Get(_exitCode) && !isProved ? ExitCode.Differences : ExitCode.Ok;

        MigrationPlan Protected(Func<Action<int>, MigrationPlan> planner)
        {
            var made = Plan(call, source, planner, stop);
            return clear?.Protect(made) ?? made;
        }

        async Task<bool> ConflictsAsync(MigrationPlan tried) =>
            (await WriteAsync(call, tried, encrypts, isDryRun: true, stop)).Any(IsConflict);
    }

    private static bool IsConflict(BulkDraft draft) => draft is { Effect: DraftEffect.Changed, OnlyAdds: false };

    private static IEnumerable<PlannedDocument> Having(
        MigrationPlan plan,
        IReadOnlyList<BulkDraft> drafts,
        params DraftEffect[] effects
    ) => plan.Documents.Where((_, i) => effects.Contains(drafts[i].Effect));

    private static Option<string[]> Several(string name, string value, string description) =>
        new(name) { HelpName = value, Description = $"{description}. May be given several times" };

    private void OnlyFor(Option option, params string[] systems) =>
        Validators.Add(result =>
        {
            if (
                result.GetResult(option) is not null
                && result.GetResult(_from) is { Tokens: [var from] }
                && !systems.Contains(from.Value)
            )
            {
                result.AddError($"{option.Name} is only for --from {string.Join('|', systems)}");
            }
        });

    /// <summary>
    /// A dry run with a conflict stands for no drafts, so it compares what Concord has. Planned documents that the
    /// server has found equal stand in for its own, because they have the secrets in clear.
    /// </summary>
    private MigrationReport Compared(
        Invocation call,
        MigrationReport report,
        OldServer old,
        SourceSet source,
        PresentSettings present,
        MigrationPlan plan,
        IReadOnlyList<BulkDraft> drafts
    )
    {
        var keepsPresent = !call.Get(_force) && drafts.Any(IsConflict);
        var used = plan
            .Documents.Zip(drafts)
            .Where(one =>
                !keepsPresent || one.Second.Effect is DraftEffect.AlreadyPublished or DraftEffect.AlreadyDrafted
            )
            .ToList();
        var isServed =
            !present.HasDrafts && used.TrueForAll(static one => one.Second.Effect == DraftEffect.AlreadyPublished);
        var compared = present.With(used.Select(static one => one.First));
        var served = present.WithoutDrafts().With(Having(plan, drafts, DraftEffect.AlreadyPublished));
        var comparison = old.Compare(compared, SecretMask.IsIn);
        comparison = comparison with
        {
            Differences = [.. comparison.Differences, .. PendingDrafts.Of(source, served, compared)],
        };
        return report.With(comparison, new(call.Get(_compare.Url)!, comparison.Names, isServed));
    }

    private Export Open(Invocation call)
    {
        var export = Export.Open(call.Get(_path)).Without(call.Get(_exclude) ?? []);
        return export with { Files = [.. export.Files.Select(file => file with { Encoding = call.Get(_encoding) })] };
    }

    private MigrationOptions OptionsOf(Invocation call) =>
        new()
        {
            Applications = call.Get(_applications) ?? [],
            Profiles = call.Get(_profiles) ?? [],
            Shared = call.Get(_shared) ?? [],
            Environment = call.Get(_environment),
            Prefix = call.Get(_prefix),
            SearchPaths = [.. (call.Get(_searchPaths) ?? []).SelectMany(static one => one.Split(','))],
            Namespace = call.Get(_namespace),
        };

    private SourceSet Read(Invocation call, Export export, MigrationOptions options, CancellationToken stop)
    {
        using var progress = new Progress(call.Host, "Reading");
        return SourceSystems.Read(call.Get(_from)!, export, options, done =>
        {
            stop.ThrowIfCancellationRequested();
            progress.Show($"{done} of {export.Files.Count} files");
        });
    }

    private static MigrationPlan Plan(
        Invocation call,
        SourceSet source,
        Func<Action<int>, MigrationPlan> planner,
        CancellationToken stop
    )
    {
        using var progress = new Progress(call.Host, "Checking");
        return planner(done =>
        {
            stop.ThrowIfCancellationRequested();
            progress.Show($"{done} of {source.Views.Count} configurations");
        });
    }

    private async Task<IReadOnlyList<BulkDraft>> WriteAsync(
        Invocation call,
        MigrationPlan plan,
        bool encrypts,
        bool isDryRun,
        CancellationToken stop
    )
    {
        var documents = plan.Documents.ToDictionary(
            static one => one.Path.ToClient(),
            one =>
                one.Document.ToClient() with
                {
                    SecretKeys = encrypts ? [.. one.Secrets, .. one.Credentials] : one.Secrets,
                }
        );
        using var progress = new Progress(call.Host, "Sending");
        progress.Show($"{documents.Count} documents");
        var options = new DraftingOptions
        {
            Author = call.Author,
            DryRun = isDryRun,
            Force = call.Get(_force),
        };
        return await call.PatientClient.Bulk.PutDraftsAsync(documents, options, stop);
    }
}
