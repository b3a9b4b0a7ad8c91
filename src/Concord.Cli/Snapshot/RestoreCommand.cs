using System.CommandLine;
using System.Globalization;
using Concord.Backups;
using Concord.Cli.Cluster;
using Concord.Cli.Output;
using Concord.Configuration.Rollouts;
using Concord.EtcdBackend;
using Concord.Mvcc;
using Concord.Storage;

namespace Concord.Cli.Snapshot;

internal sealed class RestoreCommand : CliCommand
{
    private const long DefaultBump = KeySpaceView.DefaultRevisionBump;

    private readonly Argument<string> _file = SnapshotPath.Argument("The backup: a file, or s3://BUCKET/PREFIX/NAME");
    private readonly FoundingOptions _founding = new();

    private readonly Option<long?> _bump = NumberOption.Create(
        "--bump-revision",
        "N",
        $"How many revisions the new cluster starts after the backup. "
            + $"Must be more than were written since the backup. Default: {DefaultBump}; for an etcd database 0"
    );

    private readonly Option<bool?> _markCompacted = new("--mark-compacted")
    {
        Description =
            "Whether requests for earlier revisions get the error 'compacted'. false keeps the "
            + "history of the backup. Default: true; for an etcd database only with --bump-revision",
        HelpName = "true|false",
    };

    private readonly Option<bool> _skipHash = new("--skip-hash-check")
    {
        Description =
            "Accept an etcd database whose hash is missing or wrong, "
            + "such as the file member/snap/db of a stopped member",
    };

    public RestoreCommand()
        : base(
            "restore",
            "Create the data directory of one member of a new cluster from a backup, "
                + "Concord's or etcd's ('etcdctl snapshot save'). "
                + "Run it on every member's host with the same file, then start all servers."
        )
    {
        Add(_file);
        _founding.AddTo(this);
        Add(_bump);
        Add(_markCompacted);
        Add(_skipHash);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord snapshot restore concord.snapshot --initial-cluster-token restored-2026-03",
        "concord snapshot restore concord.snapshot --name n1 --data-dir /var/lib/concord --initial-advertise-peer-urls http://10.0.0.1:2380 --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380 --initial-cluster-token restored-2026-03",
        "concord snapshot restore etcd.db --initial-cluster-token moved-2026-03",
    ];

    protected override Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        using var folder = BackupFolder.Of(call.Get(_file), call.Host.Variable, out var name);
        var (founder, membership) = _founding.Decide(call);
        var directory = new NewDataDirectory(_founding.DataDirOf(call));
        if (!directory.IsEmpty)
        {
            throw new CommandException(
                ExitCode.Conflict,
                $"'{_founding.DataDirOf(call)}' exists and is not empty.",
                "Move it away, or choose another --data-dir. A restore never overwrites data."
            );
        }

        RestoredMember member;
        using (var progress = new Progress(call.Host, "restoring"))
        {
            using var etcd = EtcdCopy.TryOpen(call.Get(_file));
            var (space, origin) = etcd is null
                ? ReadConcord(call, folder, name, progress, stop)
                : (ReadEtcd(call, etcd, progress, stop), 0UL);
            member = RestoredMember.Of(space, origin, founder, membership);
            directory.Fill(member, progress.Show, stop);
        }

        foreach (var warning in RestoredWork.Warnings(member.View))
        {
            call.ErrorScreen.Line(new Ink("warning: ", Palette.Warning), warning);
        }

        Write(call, member.Identity, member.View);
        return Task.FromResult(ExitCode.Ok);
    }

    private (KeySpace Space, ulong Origin) ReadConcord(
        Invocation call,
        BackupFolder folder,
        string name,
        Progress progress,
        CancellationToken stop
    )
    {
        if (call.Get(_skipHash))
        {
            throw new CommandException(
                ExitCode.Usage,
                "--skip-hash-check is only for etcd databases, and the file is not one.",
                "Leave it out: Concord's own backups are always checked."
            );
        }

        using var reader = folder.Open(name, stop);
        var bump = call.Get(_bump) ?? DefaultBump;
        var space = BackupContent.Read(reader, bump, call.Get(_markCompacted) ?? true, progress.Show, stop);
        return (space, reader.ClusterId);
    }

    /// <summary>
    /// The history continues where it was, as with etcd's own tool. A migration stops all writes first, so the
    /// revisions that clients know stay valid. A return to an older backup needs --bump-revision.
    /// </summary>
    private KeySpace ReadEtcd(Invocation call, EtcdCopy copy, Progress progress, CancellationToken stop)
    {
        if (!call.Get(_skipHash))
        {
            if (!copy.HasHash)
            {
                throw new CommandException(
                    ExitCode.Usage,
                    "The etcd database has no hash, so it cannot be checked. "
                        + "It is the file of a member, or its end is missing.",
                    "Use 'etcdctl snapshot save'. "
                        + "If that is impossible, and the file comes from a stopped member, add --skip-hash-check."
                );
            }

            copy.CheckHash(progress, stop);
        }

        var (database, history) = copy.Read(progress, stop);
        var bump = call.Get(_bump) ?? 0;
        var space = EtcdCopy.Guard(() => history.Complete(bump, call.Get(_markCompacted) ?? bump > 0));
        EtcdCopy.Guard(() =>
        {
            database.Auth().ApplyTo(space);
            return space;
        });
        if (history.KeysOfLostLeases > 0)
        {
            call.ErrorScreen.Line(
                new Ink("warning: ", Palette.Warning),
                $"{history.KeysOfLostLeases} keys refer to leases that the backup does not contain; "
                    + $"the keys are kept, without a lease"
            );
        }

        return space;
    }

    private void Write(Invocation call, MemberIdentity identity, KeySpaceView view)
    {
        _ = view.Range(new(KeyRange.All) { CountOnly = true }, out var keys);
        var done = new SnapshotRestored(
            _founding.DataDirOf(call),
            MemberArguments.Hex(identity.ClusterId),
            MemberArguments.Hex(identity.MemberId),
            identity.Name,
            view.Revision,
            view.CompactedRevision,
            keys!.Count,
            _founding.StartOf(call)
        );
        if (call.WantsJson)
        {
            call.WriteJson(done, OutputJson.Pretty.SnapshotRestored);
            return;
        }

        call.Screen.Line(
            "restored ",
            Ink.Strong(done.DataDir),
            string.Create(
                CultureInfo.InvariantCulture,
                $"  member {done.Name} of cluster {done.ClusterId}, revision {done.Revision}, {done.Keys} keys"
            )
        );
        call.Screen.Line("  when all members are restored, start each with its own addresses:");
        call.Screen.Line($"    {done.Start}");
    }
}
