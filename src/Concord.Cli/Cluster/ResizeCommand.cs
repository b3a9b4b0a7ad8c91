using System.CommandLine;
using Concord.Cli.Output;
using Concord.Protocol.V1;

namespace Concord.Cli.Cluster;

internal sealed class ResizeCommand : CliCommand
{
    private readonly Argument<long?> _size = NumberOption.Positive(
        "SIZE",
        "The number of voters afterwards: 1, 3, 5 or 7"
    );
    private readonly Option<NewMemberArgument[]> _add = MemberArguments.Newcomers(
        "A member to add; repeat it for several"
    );
    private readonly Option<string[]> _remove = new("--remove")
    {
        Description = "Name or id of a member to remove; repeat it for several",
        HelpName = "MEMBER",
    };

    public ResizeCommand()
        : base("resize", "Add and remove several members in one step. Refused unless the result has SIZE voters.")
    {
        Add(_size);
        Add(_add);
        Add(_remove);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord cluster resize 5 --add n4=http://10.0.0.4:2380 --add n5=http://10.0.0.5:2380",
        "concord cluster resize 3 --remove n4 --remove n5",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var members = (await AgreedMembers.ListAsync(call, stop)).Members;
        var (size, add, remove) = (call.Get(_size)!.Value, call.Get(_add) ?? [], call.Get(_remove) ?? []);
        var leaving = remove.Select(word => MemberArguments.Find(members, word)).ToArray();
        var voters = members.Count(CountsAsVoter);
        var after = voters + add.Length - leaving.Count(CountsAsVoter);
        if (after != size)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"{voters} voters, "
                    + $"{add.Length} added and {leaving.Count(CountsAsVoter)} removed make {after}, not {size}.",
                after < size ? $"Name {size - after} more with --add." : $"Name {after - size} more with --remove."
            );
        }

        return await MembershipReport.ChangeAsync(
            call,
            [.. add.Select(one => (one, false, (ClusterMember?)null))],
            leaving,
            stop
        );
    }

    /// <summary>A joining member counts as a voter, unless it replaces another one.</summary>
    private static bool CountsAsVoter(ClusterMember member) =>
        !member.IsLearner || member is { BecomesVoter: true, Replaces: 0 };
}
