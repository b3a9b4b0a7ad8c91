using System.CommandLine;
using Concord.Cli.Config;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Cli.Snapshot;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Documents.Foreign;
using Concord.Migration.Comparing;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Sources;
using Concord.Protocol.V1;
using BulkDraft = Concord.Protocol.V1.PutDraftsResponse.Types.Entry;
using DraftEffect = Concord.Protocol.V1.PutDraftsResponse.Types.Effect;

namespace Concord.Cli.Migrate;

internal sealed class MigrateCommand : CliCommand
{
    private const string Differences = "differences";
    private const int NamesShown = 5;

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
        Description =
            "The environment for settings whose export names no environment, such as those of a Nacos "
            + "namespace. Default: default",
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
        "Leave out this file or folder, or this name or namespace of the old server; * stands for any text"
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
        Description = "Has no effect: values that look like passwords always become secrets",
    };
    private readonly Option<string[]> _secretKeys = SecretKeysOption.Create();
    private readonly Option<string[]> _plainKeys = Several(
        "--plain-key",
        "KEY",
        "Store this key or group in clear, although it looks like a password; * stands for any text"
    );
    private readonly Option<bool> _showValues = new("--show-values")
    {
        Description = "Print the values that differ, except those of secrets",
    };
    private readonly ConfirmOption _confirm = new(Differences);
    private readonly Option<bool> _force = new("--force")
    {
        Description = "Replace configurations that exist with other content",
    };
    private readonly Option<bool> _exitCode = new("--exit-code")
    {
        Description = "Make the drafts despite differences, but still exit with 7",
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
        Add(_showValues);
        Add(_secretKeys);
        Add(_plainKeys);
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
        Add(_confirm);
        Add(_exitCode);
        Add(_secrets);
        Add(ConfirmOption.YesOption());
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
        "concord migrate --from nacos nacos_config_export.zip --environment prod --secret-key db.pin",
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
        var clear = old?.Decrypted();
        if (clear is { Count: > 0 })
        {
            source = Read(call, clear.PutInto(export), options, stop);
        }

        var choice = new SecretChoice(call.Get(_secretKeys) ?? [], call.Get(_plainKeys) ?? []);
        var plan = Protected(progress => Planner.Plan(source, present.ToState(), progress));
        var drafts = await WriteAsync(call, plan, isDryRun: true, stop);
        if (!call.Get(_force) && present.MayBeMerged(plan) && drafts.Any(IsConflict))
        {
            // Only the server can tell whether the values are equal, because it alone knows the secrets.
            var merged = Protected(progress => Planner.PlanMerged(source, present.ToState(), progress));
            var tried = await WriteAsync(call, merged, isDryRun: true, stop);
            (plan, drafts) = tried.Any(IsConflict) ? (plan, drafts) : (merged, tried);
        }

        if (!call.Get(_force) && !call.Get(_dryRun) && drafts.Any(IsConflict))
        {
            var paths = drafts.Where(IsConflict).Select(static one => one.Id.ToRecord().ToString());
            throw new CommandException(
                ExitCode.Conflict,
                $"This would replace other content of {Some(paths)}.",
                "Compare the two, or overwrite it with --force."
            );
        }

        plan = plan.ConfirmedBy(present.With(Having(plan, drafts, DraftEffect.Created, DraftEffect.Changed)));
        var report = MigrationReport.Of(source, plan, drafts);
        report = old is null
            ? report.WithoutOldServer(source)
            : await CompareAsync(call, report, old, source, present, plan, drafts, stop);
        report = call.Get(_showValues)
            ? report.Hiding(choice.ConcernsSecret(plan, present.SecretKeysOf), SecretMask.Hidden)
            : report.Hiding(static _ => true, "(hidden)");
        return await FinishAsync(call, report, plan, drafts, stop);

        MigrationPlan Protected(Func<Action<int>, MigrationPlan> planner)
        {
            var made = Plan(call, source, planner, stop);
            return choice.Apply(clear?.Protect(made) ?? made);
        }
    }

    private static string Some(IEnumerable<string> names) =>
        names.ToList() is var all && all.Count > NamesShown
            ? $"{string.Join(", ", all.Take(NamesShown))} and {all.Count - NamesShown} more"
            : string.Join(", ", all);

    private static Task<bool> AskAsync(Invocation call, MigrationReport report, CancellationToken stop)
    {
        MigrationPrinter.PrintFindings(call.Screen, report);
        return Question.AskAsync(call, "Make the drafts despite these findings?", stop);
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

    /// <summary>Makes the drafts if the result is proved or confirmed, and prints the report.</summary>
    private async Task<ExitCode> FinishAsync(
        Invocation call,
        MigrationReport report,
        MigrationPlan plan,
        IReadOnlyList<BulkDraft> drafts,
        CancellationToken stop
    )
    {
        var isAccepted =
            report.IsProved()
            || _confirm.Words(call).Contains(Differences)
            || call.Get(_exitCode)
            || (!call.Get(_dryRun) && Question.CanAsk(call) && await AskAsync(call, report, stop));
        report = report with { DryRun = call.Get(_dryRun) || !isAccepted };
        if (!report.DryRun && drafts.Any(static one => one.Effect != DraftEffect.AlreadyPublished))
        {
            var made = await WriteAsync(call, plan, isDryRun: false, stop);
            var own = await DraftTargets.OwnAsync(call.PatientClient, call.Author, stop);
            report = report.WithNotesOnOwnDrafts(own, made) with
            {
                PublishCommand = $"concord config publish --all -m 'Migrate from {call.Get(_from)}'",
            };
        }

        if (call.WantsJson)
        {
            call.WriteJson(report, OutputJson.Pretty.MigrationReport);
        }
        else
        {
            var hint = call.Get(_showValues) ? "" : " --show-values prints the values.";
            var refusal = isAccepted ? null : $"Correct the findings, or go on with --confirm {Differences}.{hint}";
            MigrationPrinter.Print(call.Screen, report, refusal);
        }

        return isAccepted && (report.IsProved() || !call.Get(_exitCode)) ? ExitCode.Ok : ExitCode.Differences;
    }

    /// <summary>
    /// A dry run with a conflict stands for no drafts, so it compares what Concord has. Planned documents that the
    /// server has found equal stand in for its own, because they have the secrets in clear.
    /// </summary>
    private async Task<MigrationReport> CompareAsync(
        Invocation call,
        MigrationReport report,
        OldServer old,
        SourceSet source,
        PresentSettings present,
        MigrationPlan plan,
        IReadOnlyList<BulkDraft> drafts,
        CancellationToken stop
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
        var secrets = new StoredSecrets();
        var comparison = old.Compare(compared, secrets);
        if (await secrets.LoadAsync(call, present.Published, stop))
        {
            comparison = old.Compare(compared, secrets);
        }

        // This is the check before the switch. Any other run has drafts as its purpose, as has a part that only adds.
        if (call.Get(_dryRun) && !call.Get(_force))
        {
            var harmless = used.Where(static one =>
                one.Second.Effect == DraftEffect.AlreadyPublished
                || (one.Second.OnlyAdds && !NameList.IsList(one.First.Path))
            );
            var served = present.WithoutDrafts().With(harmless.Select(static one => one.First));
            comparison = comparison with
            {
                Differences = [.. comparison.Differences, .. PendingDrafts.Of(source, served, compared)],
            };
        }

        return report.With(comparison, call.Get(_compare.Url)!, isServed);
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
        bool isDryRun,
        CancellationToken stop
    )
    {
        var documents = plan
            .Documents.Select(static one => new BundledDocument
            {
                Id = one.Path.ToClient().ToMessage(),
                Document = one.Document.ToClient().ToMessage(),
                Secret = { one.Secrets, one.Credentials },
            })
            .ToList();
        using var progress = new Progress(call.Host, "Sending");
        progress.Show($"{documents.Count} documents");
        var request = new PutDraftsRequest
        {
            Documents = { documents },
            Author = call.Author,
            DryRun = isDryRun,
            Force = call.Get(_force),
        };
        try
        {
            return (await call.PatientClient.Bulk.PutDraftsAsync(request, cancellationToken: stop)).Entries;
        }
        catch (ConcordServerException refused) when (refused.Code == "no_master_key")
        {
            var keys = documents.SelectMany(
                static one => one.Secret,
                static (one, key) => $"{key} in {one.Id.ToRecord()}"
            );
            throw new CommandException(
                ServerErrors.ExitCodeOf(refused),
                $"The server has no master key, so it cannot store these secrets: {Some(keys)}.",
                $"{refused.Remedy} For a key that only looks like a password, add --plain-key KEY."
            )
            {
                Code = refused.Code,
            };
        }
    }
}
