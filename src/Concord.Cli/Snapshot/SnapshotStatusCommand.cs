using System.CommandLine;
using System.Globalization;
using Concord.Backups;
using Concord.Cli.Output;

namespace Concord.Cli.Snapshot;

internal sealed class SnapshotStatusCommand : CliCommand
{
    private readonly Argument<string> _file = SnapshotPath.Argument("The backup: a file, or s3://BUCKET/PREFIX/NAME");

    public SnapshotStatusCommand()
        : base(
            "status",
            "Check every byte of a backup and show what it contains. Works for etcd databases too. Needs no server."
        )
    {
        Add(_file);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord snapshot status concord.snapshot", "concord snapshot status etcd.db"];

    protected override Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        SnapshotSummary summary;
        using (var progress = new Progress(call.Host, "checking"))
        {
            using var etcd = EtcdCopy.TryOpen(call.Get(_file));
            summary = etcd is null ? OfConcord(call, progress, stop) : OfEtcd(call, etcd, progress, stop);
        }

        if (call.WantsJson)
        {
            call.WriteJson(summary, OutputJson.Pretty.SnapshotSummary);
        }
        else
        {
            Write(call.Screen, summary);
        }

        return Task.FromResult(ExitCode.Ok);
    }

    private SnapshotSummary OfConcord(Invocation call, Progress progress, CancellationToken stop)
    {
        using var folder = BackupFolder.Of(call.Get(_file), call.Host.Variable, out var name);
        using var reader = folder.Open(name, stop);
        var space = BackupContent.Read(reader, revisionBump: 0, markCompacted: false, progress.Show, stop);
        return SnapshotSummary.Of(call.Get(_file), reader, space.View);
    }

    private SnapshotSummary OfEtcd(Invocation call, EtcdCopy copy, Progress progress, CancellationToken stop)
    {
        if (copy.HasHash)
        {
            copy.CheckHash(progress, stop);
        }

        var (database, history) = copy.Read(progress, stop);
        return EtcdCopy.Guard(() =>
            SnapshotSummary.Of(call.Get(_file), copy, database, history.Complete(0, markCompacted: false).View)
        );
    }

    private static void Write(Screen screen, SnapshotSummary summary)
    {
        var state =
            summary.Kind == SnapshotSummary.ConcordKind
                ? "intact"
                : "an etcd database, " + (summary.HashChecked == true ? "intact" : "readable; it has no hash to check");
        Line("file", $"{summary.File}, {ByteSize.Of(summary.FileBytes)}, {state}");
        Line(
            "revision",
            Number(summary.Revision)
                + (summary.CompactedRevision > 0 ? $", compacted up to {Number(summary.CompactedRevision.Value)}" : "")
        );
        Line("keys", Number(summary.Keys!.Value) + (summary.Leases > 0 ? $", {summary.Leases} leases" : ""));
        Line("size", $"{ByteSize.Of(summary.SizeBytes!.Value)} in a server's memory");
        Line("hash", summary.Hash!);
        if (summary.Users + summary.Roles > 0)
        {
            Line(
                "access",
                $"{summary.Users} users, {summary.Roles} roles"
                    + (summary.AuthEnabled == true ? ", access control is on" : ", access control is off")
            );
        }

        if (summary.ClusterId is not null || summary.Members.Count > 0)
        {
            Line(
                "cluster",
                string.Join(
                    " of ",
                    new[] { summary.ClusterId, string.Join(", ", summary.Members) }.Where(part =>
                        part is { Length: > 0 }
                    )
                )
            );
        }

        void Line(string name, string value) => screen.Line(Ink.Dim(name.PadRight(10)), value);
    }

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);
}
