using System.CommandLine;
using System.Globalization;
using Concord.Cli.Output;

namespace Concord.Cli.Production;

/// <summary>The JSON form of <c>concord init</c>.</summary>
/// <param name="Members">Those that have got files.</param>
/// <param name="Endpoints">Those of all members.</param>
internal sealed record InitReport(
    IReadOnlyList<InitReport.Member> Members,
    IReadOnlyList<string> Endpoints,
    string CaFile,
    string RootPasswordFile
)
{
    public sealed record Member(string Name, string Host, string Folder);
}

internal sealed class InitCommand : CliCommand
{
    private const string DefaultBackups = "backups";

    private readonly Argument<string> _directory = new("DIRECTORY")
    {
        Description = "The output directory. It gets a folder for each member, and the folder admin",
    };

    private readonly Option<string?> _members = new("--members")
    {
        Description =
            "The hosts of a new cluster. Clients connect to PORT (default 2379), and other members to PORT + 1",
        HelpName = "HOST[:PORT],…",
    };

    private readonly Option<string?> _add = new("--add")
    {
        Description = "Write the folders of further members",
        HelpName = "HOST[:PORT],…",
    };

    private readonly Option<bool> _renew = new("--renew")
    {
        Description = "Write new certificates for all members into a new folder",
    };

    private readonly Option<string?> _aliases = new("--aliases")
    {
        Description = "Further names and addresses for the certificates, such as that of a load balancer",
        HelpName = "HOST,…",
    };

    private readonly Option<string?> _backupTo = new("--backup-to")
    {
        Description = "s3://BUCKET/PREFIX, or a directory on the members. Default: backups, in each member's folder",
        HelpName = "TARGET",
    };

    public InitCommand()
        : base(
            "init",
            "Write the certificates, keys and settings of a cluster for production. "
                + "It needs no server, and overwrites nothing."
        )
    {
        Add(_directory);
        Add(_members);
        Add(_add);
        Add(_renew);
        Add(_aliases);
        Add(_backupTo);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord init cluster --members 10.0.0.1,10.0.0.2,10.0.0.3",
        "concord init cluster --add 10.0.0.4",
        "concord init cluster --renew",
    ];

    protected override Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var root = call.Get(_directory);
        var hasSettings = call.Get(_aliases) is not null || call.Get(_backupTo) is not null;
        switch (root.Length > 0, call.Get(_members), call.Get(_add), call.Get(_renew))
        {
            case (true, { } members, null, false):
                Found(call, root, members);
                break;
            case (true, null, { } added, false):
                AddMembers(call, root, added);
                break;
            case (true, null, null, true) when !hasSettings:
                Renew(call, root);
                break;
            case (true, null, null, true):
                throw new CommandException(
                    ExitCode.Usage,
                    "--renew takes no --aliases or --backup-to.",
                    "To change the names in a certificate, first edit the member's file in admin/members."
                );
            default:
                throw new CommandException(
                    ExitCode.Usage,
                    "Name a directory, and exactly one of --members, --add and --renew.",
                    $"For example: {Examples[0]}"
                );
        }

        return Task.FromResult(ExitCode.Ok);
    }

    private void Found(Invocation call, string root, string addresses)
    {
        var now = call.Host.Time.GetUtcNow();
        var cluster = ClusterFiles.Create(Plan(call, addresses, earlier: []), now);
        RequireNew(
            root,
            cluster.Members.Select(static one => one.Name).Prepend(ClusterFiles.Admin),
            "Choose another directory. For the cluster in this one, use --add or --renew."
        );
        NewFiles.Write(root, [.. cluster.OfNewCluster(now)]);
        Report(call, ReportOf(root, root, cluster, cluster.Members), NextSteps.AfterFounding);
    }

    private void AddMembers(Invocation call, string root, string addresses)
    {
        var cluster = ClusterFiles.Read(root);
        var added = Plan(call, addresses, cluster.Members);
        cluster = cluster with { Members = [.. cluster.Members, .. added] };
        RequireNew(root, added.Select(static one => one.Name), "If it is that of a removed member, move it away.");
        NewFiles.Write(root, [.. added.SelectMany(one => cluster.OfMember(one, call.Host.Time.GetUtcNow()))]);
        Report(call, ReportOf(root, root, cluster, added), (screen, report) =>
            NextSteps.AfterAdding(screen, report, cluster.InitialCluster())
        );
    }

    private static void Renew(Invocation call, string root)
    {
        var (cluster, now) = (ClusterFiles.Read(root), call.Host.Time.GetUtcNow());
        var folder = string.Create(CultureInfo.InvariantCulture, $"renewed-{now:yyyyMMdd-HHmmss}");
        RequireNew(root, [folder], "Use the certificates in it.");
        NewFiles.Write(root, [.. cluster.OfRenewal(folder, now)]);
        Report(call, ReportOf(root, Path.Join(root, folder), cluster, cluster.Members), NextSteps.AfterRenewal);
    }

    /// <summary>By default, a further member has the aliases and the backups of the last one.</summary>
    private List<MemberPlan> Plan(Invocation call, string addresses, IReadOnlyList<MemberPlan> earlier)
    {
        var last = earlier.Count > 0 ? earlier[^1] : null;
        var aliases = call.Get(_aliases) is { } names ? [.. Items(names).Select(MemberPlan.ParseHost)] : last?.Aliases;
        var backupTo = call.Get(_backupTo) ?? last?.BackupTo ?? DefaultBackups;
        if (
            string.IsNullOrWhiteSpace(backupTo)
            || backupTo.Any(char.IsControl)
            || (Backups.BackupFolder.IsUrl(backupTo) && !backupTo.StartsWith("s3://", StringComparison.Ordinal))
        )
        {
            throw new CommandException(
                ExitCode.Usage,
                "--backup-to is not a target for backups.",
                "Name a directory, or s3://BUCKET/PREFIX."
            );
        }

        List<MemberPlan> planned = [];
        foreach (var (host, port) in Items(addresses).Select(MemberPlan.ParseAddress))
        {
            var member = new MemberPlan((last?.Number ?? 0) + planned.Count + 1, host, port, aliases ?? [], backupTo);
            if (earlier.Concat(planned).FirstOrDefault(member.SharesPortWith) is { } other)
            {
                throw new CommandException(
                    ExitCode.Usage,
                    $"{member.Name} at {member.ClientUrl} would share a port with {other.Name} at {other.ClientUrl}.",
                    "Give each member its own host, or two ports. After a lost disk, start the old folder again."
                );
            }

            planned.Add(member);
        }

        return planned;

        static string[] Items(string list) => list.Split(',', StringSplitOptions.TrimEntries);
    }

    private static void RequireNew(string root, IEnumerable<string> folders, string remedy)
    {
        if (folders.Select(one => Path.Join(root, one)).FirstOrDefault(Path.Exists) is { } taken)
        {
            throw new CommandException(ExitCode.Conflict, $"{taken} exists already. Nothing is written.", remedy);
        }
    }

    /// <param name="parent">Where the folders of the members are.</param>
    private static InitReport ReportOf(
        string root,
        string parent,
        ClusterFiles cluster,
        IEnumerable<MemberPlan> written
    ) =>
        new(
            [.. written.Select(one => new InitReport.Member(one.Name, one.Host, Path.Join(parent, one.Name)))],
            [.. cluster.Members.Select(static one => one.ClientUrl)],
            Path.Join(root, ClusterFiles.Admin, ClusterFiles.AuthorityFile),
            Path.Join(root, ClusterFiles.Admin, ClusterFiles.PasswordFile)
        );

    private static void Report(Invocation call, InitReport report, Action<Screen, InitReport> write)
    {
        if (call.WantsJson)
        {
            call.WriteJson(report, OutputJson.Pretty.InitReport);
        }
        else
        {
            write(call.Screen, report);
        }
    }
}
