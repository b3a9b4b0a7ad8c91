using System.Globalization;
using Concord.Cli.Contexts;
using Concord.Cli.Output;
using MemberStates = Concord.Protocol.V1.MemberStates;

namespace Concord.Cli.Cluster;

internal sealed class ClusterStatusCommand : CliCommand
{
    public ClusterStatusCommand()
        : base(
            "status",
            "Show the health of every member, whichever endpoints are given, and how many more may fail. "
                + "Exit code 5 if a member is not healthy."
        ) => Add(OutputOption.TableOrJson());

    public override IReadOnlyList<string> Examples { get; } =
    ["concord cluster status", "concord cluster status --endpoints http://10.0.0.1:2379"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var health = await ClusterHealth.AskAsync(call, stop);
        if (call.WantsJson)
        {
            call.WriteJson(health, OutputJson.Pretty.ClusterHealth);
        }
        else
        {
            Write(call.Screen, health);
        }

        if (health.Members.Any(static member => member.State == MemberStates.Unknown))
        {
            await call.Host.Out.FlushAsync(stop);
            call.ErrorScreen.Line("remedy: ", Visible.Of(ContextChoice.MembersRemedy(call.Context!)));
            if (health.Members.All(static member => member.State is MemberStates.Healthy or MemberStates.Unknown))
            {
                return ExitCode.NotPermitted;
            }
        }

        return health.Healthy ? ExitCode.Ok : ExitCode.Unavailable;
    }

    private static void Write(Screen screen, ClusterHealth health)
    {
        var table = new TableView(
            new("MEMBER"),
            new("STATE", KeepWidth: true),
            new("ROLE", KeepWidth: true),
            new("CLIENTS REACH IT AT"),
            new("REVISION", KeepWidth: true, Right: true),
            new("BEHIND", KeepWidth: true, Right: true),
            new("TERM", KeepWidth: true, Right: true, Dispensable: true),
            new("SIZE", KeepWidth: true, Right: true, Dispensable: true)
        );
        foreach (var member in health.Members)
        {
            table.Row(
                Ink.Strong(member.Name ?? member.Id),
                new Ink(member.State, member.State == MemberStates.Healthy ? Palette.Added : Palette.Problem),
                member.IsLeader ? "leader" : member.Role,
                member.ClientUrls.Count == 0 ? "-" : string.Join(',', member.ClientUrls),
                member.Revision?.ToString(CultureInfo.InvariantCulture) ?? "-",
                member.EntriesBehind?.ToString(CultureInfo.InvariantCulture) ?? "-",
                member.Term?.ToString(CultureInfo.InvariantCulture) ?? "-",
                member.SizeBytes is { } bytes ? ByteSize.Of(bytes) : "-"
            );
        }

        screen.Table(table);
        foreach (var member in health.Members)
        {
            foreach (var problem in member.Problems ?? [])
            {
                screen.Line($"{member.Name ?? member.Id}: ", new Ink(Visible.Of(problem), Palette.Problem));
            }
        }

        var judgement = health.Judgement;
        screen.Line(
            judgement.HasLostQuorum ? new Ink(judgement.Summary, Palette.Problem)
            : judgement is { MoreMayFail: > 0, UnknownVoters: 0 } ? new Ink(judgement.Summary)
            : new Ink(judgement.Summary, Palette.Warning)
        );
    }
}
