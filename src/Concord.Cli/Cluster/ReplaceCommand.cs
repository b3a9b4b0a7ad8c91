using System.CommandLine;
using Concord.Cli.Output;

namespace Concord.Cli.Cluster;

internal sealed class ReplaceCommand : CliCommand
{
    private readonly Argument<string> _old = new("MEMBER")
    {
        Description = "Name or id of the member that leaves, running or lost",
    };
    private readonly Argument<NewMemberArgument> _member = MemberArguments.Newcomer();

    public ReplaceCommand()
        : base("replace", "Replace a member. The new one catches up first; then it takes over the vote in one step.")
    {
        Add(_old);
        Add(_member);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } = ["concord cluster replace n2 n4=http://10.0.0.4:2380"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var members = (await AgreedMembers.ListAsync(call, stop)).Members;
        var old = MemberArguments.Find(members, call.Get(_old));
        return old.IsLearner
            ? throw new CommandException(
                ExitCode.Usage,
                $"{MemberArguments.NameOf(old)} has no vote to take over.",
                "Remove it and add the new one."
            )
            : await MembershipReport.ChangeAsync(call, [(call.Get(_member), false, old)], [], stop);
    }
}
