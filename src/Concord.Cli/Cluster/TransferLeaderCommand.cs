using System.CommandLine;
using Concord.Cli.Contexts;
using Concord.Cli.Output;
using Concord.Cli.Status;
using Concord.Protocol.V1;

namespace Concord.Cli.Cluster;

internal sealed class TransferLeaderCommand : CliCommand
{
    private readonly Argument<string?> _target = new("MEMBER")
    {
        Description = "Name or id of the new leader. Default: the best candidate",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public TransferLeaderCommand()
        : base(
            "transfer-leader",
            "Transfer leadership to another member, for example before maintenance. "
                + "Nothing is lost; writes wait for about one round trip."
        )
    {
        Add(_target);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord cluster transfer-leader", "concord cluster transfer-leader n2"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var before = await AgreedMembers.ListAsync(call, stop);
        var target = call.GetOptional(_target) is { } word ? MemberArguments.Find(before.Members, word) : null;
        var leader = before.Members.FirstOrDefault(member => member.Id == before.LeaderId)
            ?? throw new CommandException(
                ExitCode.Unavailable,
                "The cluster has no leader at present.",
                "See 'concord cluster status'."
            );
        if (target?.Id != leader.Id)
        {
            await MoveAsync(call, leader, target, stop);
        }

        var after = target ?? await LeaderAfterAsync(call, leader, stop);
        if (call.WantsJson)
        {
            call.WriteJson(
                new(MemberArguments.NameOf(leader), MemberArguments.NameOf(after)),
                OutputJson.Pretty.LeaderMoved
            );
        }
        else
        {
            call.Screen.Line(Ink.Strong(MemberArguments.NameOf(after)), " leads now");
        }

        return ExitCode.Ok;
    }

    private static async Task MoveAsync(
        Invocation call,
        ClusterMember leader,
        ClusterMember? target,
        CancellationToken stop
    )
    {
        // Only the leader can transfer its leadership, so the request goes to it directly.
        await using var client = call.Connect(await EndpointsOfAsync(call, leader, stop));
        await client.Maintenance.MoveLeaderAsync(new() { TargetID = target?.Id ?? 0 }, cancellationToken: stop);
    }

    private static async Task<Uri[]> EndpointsOfAsync(Invocation call, ClusterMember leader, CancellationToken stop)
    {
        Uri[] named = [.. leader.ClientUrls.Select(static url => new Uri(url))];
        if (!call.WithholdsSession(named))
        {
            return named;
        }

        var own = await EndpointStatus.AskContextAsync(call, stop);
        return Array.Find(own, one => one.Status?.Header.MemberId == leader.Id) is { } found
            ? [found.Endpoint]
            : throw new CommandException(
                ExitCode.NotPermitted,
                $"The leader {MemberArguments.NameOf(leader)} was not asked, because your session goes only to the "
                    + $"endpoints of the context '{call.Context!.Name}'. "
                    + $"The leader is at {string.Join(", ", leader.ClientUrls)}.",
                ContextChoice.MembersRemedy(call.Context)
            );
    }

    private static async Task<ClusterMember> LeaderAfterAsync(
        Invocation call,
        ClusterMember before,
        CancellationToken stop
    )
    {
        var after = await AgreedMembers.ListAsync(call, stop);
        return after.Members.FirstOrDefault(member => member.Id == after.LeaderId) ?? before;
    }
}
