using System.CommandLine;
using Concord.Cli.Output;
using Concord.Cli.Regions;
using Concord.Cli.Rollouts;
using Concord.Client;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

internal sealed class RollbackCommand : CliCommand
{
    private readonly Argument<ReleaseTarget[]> _targets = ConfigArguments.Targets(
        required: false,
        "; without any, everything that this release and later ones changed"
    );

    private readonly Option<long?> _to = NumberOption.Create(
        "--to",
        "RELEASE",
        "The release to go back to. Default: the one before the newest release of the targets",
        min: 1
    );
    private readonly PublishArguments _publish = new();
    private readonly ReleaseWait _wait = new();
    private readonly AllRegionsOption _allRegions = new();

    public RollbackCommand()
        : base("rollback", "Go back to an earlier release. This makes a new release; the history stays.")
    {
        Add(_targets);
        Add(_to);
        _publish.AddTo(this);
        _wait.AddTo(this);
        Add(_allRegions);
        Add(OutputOption.TableOrJson());
        Validators.Add(result =>
        {
            if (result.GetResult(_to) is null && result.GetResult(_targets) is not { Tokens.Count: > 0 })
            {
                result.AddError("name what to roll back (APP/ENV), or a release with --to");
            }
        });
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord config rollback orders/prod --dry-run",
        "concord config rollback orders/prod --to 11 -m 'Discount was wrong'",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var targets = call.GetOptional(_targets) ?? [];
        if (call.Get(_allRegions) && targets.Length == 0)
        {
            // Later releases may have changed environments that each region keeps for itself.
            throw new CommandException(
                ExitCode.Usage,
                "--all-regions needs targets.",
                "Name each APP/ENV that the other regions should get."
            );
        }

        var options = _publish.Options(call);
        var isForAll = await _allRegions.IsSetAsync(call, stop);
        var spreads = isForAll && !options.DryRun;
        var to = call.Get(_to) ?? await PreviousAsync(call.Client.Configs, targets, stop);
        var retry = $"Repeat the command with --to {to}";
        PublishResult result;
        try
        {
            result = await call.Client.Configs.RollbackAsync(to, targets, options, stop);
        }
        catch (ConcordServerException nothing) when (spreads && nothing.Code == "nothing_to_publish")
        {
            await AllRegionsOption.SpreadAsync(call, targets, null, retry, stop);
            return ExitCode.Ok;
        }

        if (isForAll)
        {
            // The server does not know of the option, and recommends it.
            result = result with
            {
                Warnings = [.. result.Warnings.Where(one => !one.Contains(_allRegions.Name, StringComparison.Ordinal))],
            };
        }

        if (spreads)
        {
            await AllRegionsOption.SpreadAsync(call, targets, result.Release, retry, stop);
        }

        var done = $"Release {result.Release} is published: back to the state of release {to}.";
        var exit = await _wait.ReportAsync(call, result, done, stop);
        if (spreads && !call.WantsJson)
        {
            call.Screen.Line("The other regions publish it as soon as they can be reached.");
        }

        return exit;
    }

    private static async Task<long> PreviousAsync(
        ConfigsClient configs,
        ReleaseTarget[] targets,
        CancellationToken stop
    )
    {
        var releases = new List<Release>();
        foreach (var target in targets)
        {
            releases.AddRange(await LastLiveAsync(configs, target, stop));
        }

        return releases.DistinctBy(static one => one.Number).OrderBy(static one => one.Number).ToList() switch
        {
            // A retry, or a colleague in the same incident, would bring the bad release back.
            [.., var previous, { RollbackTo: not null } newest] => throw new CommandException(
                ExitCode.Conflict,
                $"The newest release, {newest.Number}, is a rollback already.",
                $"Use --to {newest.Number} to keep its state, --to {previous.Number} to undo it, "
                    + "or an earlier release from 'concord config history'."
            ),
            [.., var previous, _] => previous.Number,
            _ => throw new CommandException(
                ExitCode.NotFound,
                "There is no earlier release to go back to.",
                "See 'concord config history'. 'concord config delete' takes a first release back."
            ),
        };
    }

    /// <summary>The newest releases. An aborted rollout and the release that has taken it back cancel out.</summary>
    private static async Task<List<Release>> LastLiveAsync(
        ConfigsClient configs,
        ReleaseTarget target,
        CancellationToken stop
    )
    {
        var name = target.Name is null
            ? null
            : new ConfigurationPath(target.Application, target.Environment, target.Name, target.Labels).LocalName;
        var (live, before) = (new List<Release>(), 0L);
        do
        {
            var page = await configs.ListReleasesAsync(
                target.Application,
                target.Environment,
                before: before,
                cancellationToken: stop
            );
            foreach (var release in page.Releases.Where(one => one.Items.Any(item => Includes(item.Path))))
            {
                live = release.Status == "aborted" ? [.. live.SkipLast(1)] : [.. live, release];
            }

            before = page.More ? page.Releases[^1].Number : 0;
        } while (before > 0 && live.Count <= 2);
        return live;

        bool Includes(ConfigurationPath path) =>
            new Scope(target.Application, target.Environment).Includes(path.Application, path.Environment)
            && name?.Equals(path.LocalName, StringComparison.OrdinalIgnoreCase) != false;
    }
}
