using Concord.Cli.Cluster;
using Concord.Cli.Errors;
using Concord.Cli.Output;
using Concord.Client;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Cli.Production;

/// <summary>The JSON form of <c>concord doctor</c>.</summary>
/// <param name="Healthy">Everything was checked, and nothing is wrong.</param>
internal sealed record DoctorReport(bool Healthy, IReadOnlyList<ProductionFinding> Findings);

internal sealed class DoctorCommand : CliCommand
{
    public DoctorCommand()
        : base(
            "doctor",
            "Check whether a running cluster is fit for production. It needs the role root. "
                + "Exit code 1 if something is wrong, or could not be checked."
        ) => Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } = ["concord doctor", "concord doctor -o json"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        // Without a quorum, each of the two waits for its timeout.
        var asking = AskFactsAsync(call, stop);
        var quorum = await JudgeQuorumAsync(call, asking, stop);
        ProductionFinding[] findings = [.. quorum, .. (await asking).Findings];
        var report = new DoctorReport(findings.All(static one => one.State == ProductionFinding.Ok), findings);
        if (call.WantsJson)
        {
            call.WriteJson(report, OutputJson.Pretty.DoctorReport);
        }
        else
        {
            Write(call.Screen, report);
        }

        return report.Healthy ? ExitCode.Ok : ExitCode.Failure;
    }

    /// <param name="Facts">Null if the cluster did not give them.</param>
    private sealed record Answer(ClusterFacts? Facts, IEnumerable<ProductionFinding> Findings);

    private static async Task<Answer> AskFactsAsync(Invocation call, CancellationToken stop)
    {
        try
        {
            var cluster = call.Client.Cluster;
            var facts = await cluster.GetFactsAsync(new(), cancellationToken: stop);
            return new(facts, ProductionChecks.Of(facts));
        }
        catch (ConcordException error)
        {
            var (reason, remedy) = Explain(error, call);
            return new(null, ProductionChecks.WithoutFacts(reason, remedy));
        }
    }

    private static async Task<IEnumerable<ProductionFinding>> JudgeQuorumAsync(
        Invocation call,
        Task<Answer> asking,
        CancellationToken stop
    )
    {
        ClusterHealth health;
        try
        {
            health = await ClusterHealth.AskAsync(call, stop);
        }
        catch (ConcordException error)
        {
            var (reason, remedy) = Explain(error, call);
            return [new(ProductionChecks.QuorumCheck, ProductionFinding.Unknown, reason, remedy)];
        }

        // A member that did not get the session has still answered through the peer port.
        var told = (await asking).Facts?.Members ?? [];
        var vouched = health
            .Members.Where(one =>
                one.State == MemberStates.Unknown && told.Any(facts => facts.Name == one.Name && facts.HasLeader)
            )
            .ToList();
        var voters = vouched.Count(static one => one.Role == "voter");
        return ProductionChecks.OfQuorum(
            health.Judgement with
            {
                HealthyVoters = health.Judgement.HealthyVoters + voters,
                UnknownVoters = health.Judgement.UnknownVoters - voters,
            },
            [
                .. health
                    .Members.Except(vouched)
                    .Select(static one => new MemberCondition(one.Name ?? one.Id, one.State, one.Problems ?? [])),
            ]
        );
    }

    private static (string Reason, string Remedy) Explain(ConcordException error, Invocation call)
    {
        var report = ErrorReport.Of(error, call);
        var remedy = error switch
        {
            ConcordServerException { Status: StatusCode.PermissionDenied } => "Sign in as a user with the role root.",
            ConcordUnavailableException { IsForeign: false } =>
                "Check --endpoints, and that a majority of the members runs.",
            _ when report is { Remedy.Length: > 0 } => report.Remedy,
            _ => "See 'concord cluster status'.",
        };
        return ($"Not checked: {report?.Message ?? error.Message}", remedy);
    }

    /// <summary>Checks with the same finding share its lines, so that one cause is shown once.</summary>
    private static void Write(Screen screen, DoctorReport report)
    {
        const int StateWidth = 9;
        const int CheckWidth = 12;
        var indent = new string(' ', StateWidth + CheckWidth);
        foreach (var same in report.Findings.GroupBy(static one => (one.State, one.Message, one.Remedy)))
        {
            var (state, message, remedy) = same.Key;
            var style = state switch
            {
                ProductionFinding.Ok => Palette.Added,
                ProductionFinding.Problem => Palette.Problem,
                _ => Palette.Warning,
            };
            var checks = string.Join(", ", same.Select(static one => one.Check));
            screen.Line(
                new Ink(state.PadRight(StateWidth), style),
                Ink.Strong(checks.Length < CheckWidth ? checks.PadRight(CheckWidth) : checks),
                checks.Length < CheckWidth ? "" : "\n" + indent,
                Visible.Of(message)
            );
            if (remedy is not null)
            {
                screen.Line(indent, Ink.Dim("remedy: "), Visible.Of(remedy));
            }
        }

        screen.Hint(
            "\nNot visible from here: whether members, backups and a copy of the master key are on different machines."
        );
    }
}
