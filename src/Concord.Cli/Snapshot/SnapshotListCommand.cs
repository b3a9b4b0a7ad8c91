using System.CommandLine;
using Concord.Backups;
using Concord.Cli.Cluster;
using Concord.Cli.Output;

namespace Concord.Cli.Snapshot;

internal sealed record SnapshotList(IReadOnlyList<ListedSnapshot> Backups);

internal sealed record ListedSnapshot(
    string File,
    DateTimeOffset Time,
    string ClusterId,
    long Revision,
    long FileBytes
);

internal sealed class SnapshotListCommand : CliCommand
{
    private const string Variable = "CONCORD_BACKUP_TO";

    private readonly Argument<string?> _target = new("TARGET")
    {
        Description = $"The servers' --backup-to: a directory, or s3://BUCKET/PREFIX. Default: {Variable}",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public SnapshotListCommand()
        : base("list", "List the scheduled backups in a directory or in S3, oldest first. Needs no server.")
    {
        Add(_target);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord snapshot list /mnt/backups", "concord snapshot list s3://backups/production -o json"];

    protected override Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        if ((call.GetOptional(_target) ?? call.Host.Variable(Variable)) is not { Length: > 0 } target)
        {
            throw new CommandException(
                ExitCode.Usage,
                "TARGET is missing.",
                "Name a directory, or s3://BUCKET/PREFIX."
            );
        }

        using var folder = BackupFolder.At(target, call.Host.Variable);
        var backups = (
            from file in folder.List(stop)
            let name = BackupName.Parse(file.Name)
            where name is not null
            orderby name.Time, name.Revision
            select new ListedSnapshot(
                folder.AddressOf(file.Name),
                name.Time,
                MemberArguments.Hex(name.ClusterId),
                name.Revision,
                file.Bytes
            )
        ).ToList();
        if (call.WantsJson)
        {
            call.WriteJson(new(backups), OutputJson.Pretty.SnapshotList);
        }
        else if (backups.Count == 0)
        {
            call.Screen.Line("There are no scheduled backups here. Name the servers' --backup-to, with its prefix.");
        }
        else
        {
            var table = new TableView(new("AGE"), new("SIZE", Right: true), new("FILE"));
            foreach (var one in backups)
            {
                table.Row(Moment.Since(one.Time, call.Host.Time), ByteSize.Of(one.FileBytes), Visible.Of(one.File));
            }

            // People copy the addresses, so no terminal width may split them.
            table.WritePlain(call.Host.Out);
        }

        return Task.FromResult(ExitCode.Ok);
    }
}
