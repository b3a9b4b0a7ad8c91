using System.CommandLine;
using System.Globalization;
using System.Text;
using Concord.Cli.Cluster;
using Concord.Cli.Output;
using Concord.EtcdBackend;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Storage;

namespace Concord.Cli.Snapshot;

internal sealed class RestoreCommand : CliCommand
{
    /// <summary>
    /// This is more revisions than a busy cluster makes between two backups, and still a tiny part of the 2⁶³ that
    /// there are.
    /// </summary>
    private const long DefaultBump = 1_000_000_000;

    private readonly Argument<string> _file = SnapshotPath.Argument("The backup");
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
        var path = SnapshotPath.Of(call.Get(_file));
        var (identity, membership) = _founding.Decide(call);
        var directory = new NewDataDirectory(_founding.DataDirOf(call));
        KeySpaceView view;
        using (var progress = new Progress(call.Host, "restoring"))
        {
            using var etcd = EtcdCopy.TryOpen(path);
            var space = etcd is null
                ? ReadConcord(call, path, identity, progress, stop)
                : ReadEtcd(call, etcd, progress, stop);
            view = WithAuditEntry(space, identity);
            directory.Fill(identity, membership, view, progress, stop);
        }

        Write(call, identity, view);
        return Task.FromResult(ExitCode.Ok);
    }

    private KeySpace ReadConcord(
        Invocation call,
        SnapshotPath path,
        MemberIdentity identity,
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

        using var reader = path.Open();
        if (reader.ClusterId == identity.ClusterId)
        {
            throw new CommandException(
                ExitCode.Usage,
                $"The new cluster would have the same id as the cluster in the backup "
                    + $"({MemberArguments.Hex(identity.ClusterId)}), because the addresses and the token are the same.",
                "Choose another --initial-cluster-token, and start the servers with it too."
            );
        }

        var content = SnapshotContent.Read(reader, progress, stop);
        try
        {
            return WithoutRegions(content.Complete(call.Get(_bump) ?? DefaultBump, call.Get(_markCompacted) ?? true));
        }
        catch (FormatException error)
        {
            throw SnapshotContent.Unreadable(error);
        }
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

        return WithoutRegions(space);
    }

    /// <summary>
    /// A region decides about shared values together with others, which rely on everything that it has promised. The
    /// backup does not have the newest promises, and the original may still run. So the new cluster is not a region.
    /// </summary>
    private static KeySpace WithoutRegions(KeySpace space)
    {
        foreach (var key in RegionKeys.Membership)
        {
            var bytes = Encoding.UTF8.GetBytes(key);
            var range = key.EndsWith('/') ? KeyRange.Prefix(bytes) : KeyRange.Single(bytes);
            space.Apply(new WriteCommand(new DeleteOperation(range)) { Caller = Caller.Server });
        }

        return space;
    }

    /// <summary>
    /// Marks where the audit log parts from that of the old cluster. Each member restores alone and must get the same
    /// state, so the entry cannot have the present time.
    /// </summary>
    private static KeySpaceView WithAuditEntry(KeySpace space, MemberIdentity identity)
    {
        if (space.View.Audit.Newest is { } newest)
        {
            var audit = new AuditEvent("backup.restore", $"cluster {MemberArguments.Hex(identity.ClusterId)}")
            {
                Detail = "at some time after the entry before",
                TimeUnixMs = newest.Event.TimeUnixMs,
            };
            space.Apply(
                new WriteCommand(new TransactionOperation([], [], [])) { Caller = Caller.Server, Audit = audit }
            );
        }

        return space.Publish();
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
