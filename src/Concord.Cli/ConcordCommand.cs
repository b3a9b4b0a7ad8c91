using System.CommandLine;
using System.CommandLine.Help;
using Concord.Cli.Access;
using Concord.Cli.Approvals;
using Concord.Cli.Audit;
using Concord.Cli.Cluster;
using Concord.Cli.Completion;
using Concord.Cli.Config;
using Concord.Cli.Contexts;
using Concord.Cli.Coordination;
using Concord.Cli.Development;
using Concord.Cli.Engines;
using Concord.Cli.FeatureFlags;
using Concord.Cli.Files;
using Concord.Cli.Kubernetes;
using Concord.Cli.Kv;
using Concord.Cli.Members;
using Concord.Cli.Migrate;
using Concord.Cli.Mirrors;
using Concord.Cli.Production;
using Concord.Cli.Regions;
using Concord.Cli.Rollouts;
using Concord.Cli.Schemas;
using Concord.Cli.Secrets;
using Concord.Cli.Services;
using Concord.Cli.Sidecar;
using Concord.Cli.Snapshot;
using Concord.Cli.Status;
using Concord.Cli.Webhooks;

namespace Concord.Cli;

/// <summary>The command <c>concord</c> with everything below it.</summary>
internal sealed class ConcordCommand : RootCommand
{
    /// <param name="terminalWidth">Null if the output does not go to a terminal.</param>
    public ConcordCommand(int? terminalWidth)
        : base("Work with a Concord cluster: configurations, services, keys, locks, members, backups and rights.")
    {
        Add(Global.Endpoints);
        Add(Global.Context);
        Add(Global.CaFile);
        Add(Global.CertificateFile);
        Add(Global.KeyFile);
        Add(Global.SkipVerification);
        Add(Global.Timeout);
        Add(Global.User);
        Add(Global.Author);
        Add(Global.NoColor);
        Add(new LoginCommand());
        Add(new LogoutCommand());
        Add(new AuthWhoAmICommand("concord whoami"));
        Add(ContextCommands.Create());
        Add(ConfigCommands.Create());
        Add(new ValidateCommand());
        Add(new PlanCommand());
        Add(new ApplyCommand());
        Add(new PullCommand());
        Add(new MigrateCommand());
        Add(SchemaCommands.Create());
        Add(SecretsCommands.Create());
        Add(RolloutCommands.Create());
        Add(PolicyCommands.Create());
        Add(ReviewCommands.Create());
        Add(WebhookCommands.Create());
        Add(FlagCommands.Create());
        Add(ServiceCommands.Create());
        Add(MirrorCommands.Create());
        Add(KvCommands.Create());
        Add(new DevCommand());
        Add(new RunCommand());
        Add(new RenderCommand());
        Add(new CommandGroup("sync", "Deliver settings to the workloads of a platform.", new SyncKubernetesCommand()));
        Add(new LockCommand());
        Add(new ElectCommand());
        Add(new InitCommand());
        Add(new DoctorCommand());
        Add(new StatusCommand());
        Add(new ReadyCommand());
        Add(new VersionCommand());
        Add(ClusterCommands.Create());
        Add(EngineCommands.Create());
        Add(RegionCommands.Create());
        Add(GlobalCommands.Create());
        Add(new GossipMembersCommand());
        Add(EventCommands.Create());
        Add(KeyringCommands.Create());
        Add(SnapshotCommands.Create());
        Add(AuthCommands.Create());
        Add(UserCommands.Create());
        Add(RoleCommands.Create());
        Add(AuditCommands.Create());
        Add(SessionCommands.Create());
        Add(MachineCommands.Tokens());
        Add(MachineCommands.Trust());
        Add(new CompletionCommand());

        var help = Options.OfType<HelpOption>().Single();
        help.Action = new HelpWithExamples(terminalWidth);
    }

    public GlobalOptions Global { get; } = new();

    public IReadOnlyList<string> Examples { get; } =
    [
        "concord status",
        "concord config put orders/prod pricing:discount=10",
        "concord config publish orders/prod -m 'Ten percent off'",
        "concord config watch orders/prod",
    ];
}
