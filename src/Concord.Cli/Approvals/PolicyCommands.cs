using System.CommandLine;
using Concord.Cli.Output;
using Concord.Cli.Rollouts;
using Concord.Client.Approvals;

namespace Concord.Cli.Approvals;

internal sealed record PolicyListJson(IReadOnlyList<PublishPolicy> Policies);

internal static class PolicyCommands
{
    /// <summary>Clears a setting.</summary>
    private const string None = "none";

    public static CommandGroup Create() =>
        new(
            "policy",
            "Require approvals or rollouts for environments, and freeze them.",
            new SetCommand(),
            new ListCommand(),
            new DeleteCommand()
        );

    private static Argument<string> Pattern() =>
        new("APP/ENV") { Description = "The environments. A * stands for any characters, as in '*/prod'" };

    private static void Write(Invocation call, IReadOnlyList<PublishPolicy> policies)
    {
        var table = new TableView(
            new("ENVIRONMENTS", KeepWidth: true),
            new("APPROVALS", Right: true),
            new("APPROVERS"),
            new("ROLLOUT"),
            new("FLAG OFF"),
            new("LOCK-OUTS"),
            new("FREEZES")
        );
        foreach (var policy in policies)
        {
            table.Row(
                Ink.Strong(policy.Pattern),
                $"{policy.Approvals}",
                policy.Approvers.Count > 0 ? Visible.Of(string.Join(", ", policy.Approvers)) : "any",
                policy.Strategy.Length > 0
                    ? Visible.Of(RolloutSettingsArguments.Describe(policy.Strategy, policy.Rollout))
                    : "-",
                policy.AllowsFlagOff ? "exempt" : "-",
                policy.RefusesLockOuts ? "refused" : "-",
                policy.Freezes.Count > 0 ? $"{string.Join(", ", policy.Freezes)} ({policy.TimeZone})" : "-"
            );
        }

        call.Screen.Table(table);
    }

    private sealed class SetCommand : CliCommand
    {
        private readonly Argument<string> _pattern = Pattern();
        private readonly Option<long?> _approvals = NumberOption.Create(
            "--approvals",
            "COUNT",
            "How many people must approve a change"
        );
        private readonly Option<string[]> _approvers = new("--approvers")
        {
            HelpName = "USER,role:ROLE",
            Description = "Only these may approve, if they have the right to. 'none' clears the list",
        };
        private readonly Option<string?> _strategy = new("--strategy")
        {
            HelpName = "NAME",
            Description = "The rollout strategy that changes must use, or 'none'",
        };
        private readonly RolloutSettingsArguments _rollout = new(canClear: true);
        private readonly Option<string[]> _freezes = new("--freeze")
        {
            HelpName = "START..END",
            Description =
                "When nothing is published: '22:00..06:00', 'Fri 16:00..Mon 08:00' or '2027-12-20..2028-01-02'. "
                + "Repeat it for several windows. The list replaces the current windows; 'none' clears them",
        };
        private readonly Option<string?> _zone = new("--time-zone")
        {
            HelpName = "ZONE",
            Description = "The zone of the freeze windows, such as Europe/Berlin. A new policy has UTC",
        };

        private readonly Option<bool?> _flagOff = new("--allow-flag-off")
        {
            HelpName = "true|false",
            Description = "Turning a flag off needs no approval and no rollout, and ignores freezes",
        };

        private readonly Option<bool?> _lockOuts = new("--refuse-lock-outs")
        {
            HelpName = "true|false",
            Description =
                "Refuse releases that would leave an instance or a service's role without the right to read its "
                + "settings",
        };

        private readonly Option<bool> _force = new("--force")
        {
            Description = "Confirm that current approvers or freeze windows are removed if the new list lacks them",
        };

        public SetCommand()
            : base("set", "Create or change a policy. Settings that you leave out stay as they are.")
        {
            Add(_pattern);
            Add(_approvals);
            Add(_approvers);
            Add(_strategy);
            _rollout.All.ToList().ForEach(Add);
            Add(_freezes);
            Add(_zone);
            Add(_flagOff);
            Add(_lockOuts);
            Add(_force);
            Add(OutputOption.TableOrJson());
        }

        public override IReadOnlyList<string> Examples { get; } =
        [
            "concord policy set '*/prod' --approvals 1 --allow-flag-off",
            "concord policy set billing/prod --approvals 2 --approvers role:finance --strategy canary",
            "concord policy set 'shop-*/prod' --strategy canary --steps 5,25,100 --gate-timeout 15m",
            "concord policy set '*/prod' --freeze 'Fri 16:00..Mon 08:00' --time-zone Europe/Berlin",
        ];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var edit = new PolicyEdit
            {
                Approvals = call.Get(_approvals) is { } count ? int.CreateSaturating(count) : null,
                Approvers = Items(call.Get(_approvers)),
                Strategy = call.Get(_strategy) is None ? "" : call.Get(_strategy),
                Rollout = _rollout.Of(call),
                Freezes = Items(call.Get(_freezes)),
                TimeZone = call.Get(_zone),
                AllowsFlagOff = call.Get(_flagOff),
                RefusesLockOuts = call.Get(_lockOuts),
            };
            if (edit == new PolicyEdit())
            {
                throw new CommandException(
                    ExitCode.Usage,
                    "There is nothing to set.",
                    "Give a setting, such as --approvals 1."
                );
            }

            edit = edit with { Force = call.Get(_force) };
            var policy = await call.Client.Approvals.SetPolicyAsync(call.Get(_pattern), edit, stop);
            if (call.WantsJson)
            {
                call.WriteJson(policy, OutputJson.Pretty.PublishPolicy);
            }
            else
            {
                Write(call, [policy]);
            }

            return ExitCode.Ok;
        }

        private static string[]? Items(string[]? given) =>
            given switch
            {
                null or [] => null,
                [None] => [],
                _ => [.. given.SelectMany(static one => one.Split(',', StringSplitOptions.TrimEntries))],
            };
    }

    private sealed class ListCommand : CliCommand
    {
        public ListCommand()
            : base("list", "List the policies. All that match an environment apply to it.") =>
            Add(OutputOption.TableOrJson());

        public override IReadOnlyList<string> Examples { get; } = ["concord policy list"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            var policies = await call.Client.Approvals.ListPoliciesAsync(stop);
            if (call.WantsJson)
            {
                call.WriteJson(new(policies), OutputJson.Pretty.PolicyListJson);
            }
            else if (policies.Count == 0)
            {
                call.Screen.Line("No policies.");
            }
            else
            {
                Write(call, policies);
            }

            return ExitCode.Ok;
        }
    }

    private sealed class DeleteCommand : CliCommand
    {
        private readonly Argument<string> _pattern = Pattern();

        public DeleteCommand()
            : base("delete", "Delete a policy. Open reviews stay.") => Add(_pattern);

        public override IReadOnlyList<string> Examples { get; } = ["concord policy delete '*/prod'"];

        protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
        {
            await call.Client.Approvals.DeletePolicyAsync(call.Get(_pattern), stop);
            call.Screen.Line($"The policy for {call.Get(_pattern)} is deleted.");
            return ExitCode.Ok;
        }
    }
}
