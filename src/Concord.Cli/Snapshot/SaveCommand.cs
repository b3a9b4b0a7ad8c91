using System.CommandLine;
using Concord.Cli.Cluster;
using Concord.Cli.Output;
using Concord.Raft;
using Concord.Storage;

namespace Concord.Cli.Snapshot;

internal sealed class SaveCommand : CliCommand
{
    private readonly Argument<string> _file = SnapshotPath.Argument(
        "The file or pipe to write, or - for standard output. A file is replaced only by a complete backup"
    );

    private readonly Option<bool> _local = new("--local")
    {
        Description =
            "Save what this member has, even if it is out of date or there is no leader. "
            + "Use it when the majority is lost",
    };

    public SaveCommand()
        : base("save", "Save a backup of all data at one revision. Clients can write in the meantime.")
    {
        Add(_file);
        Add(_local);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    [
        "concord snapshot save concord.snapshot",
        "concord snapshot save /backup/concord.snapshot --endpoints http://10.0.0.3:2379 --local",
    ];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var file = call.Get(_file);
        var isOutput = file is "-" or "/dev/stdout" or "/dev/fd/1";
        if (isOutput && call.Host.OutIsTerminal)
        {
            throw new CommandException(
                ExitCode.Usage,
                "A backup is binary, and standard output is a terminal.",
                "Redirect it, or name a file."
            );
        }

        var (summary, member) =
            isOutput || UnixFile.IsSpecial(file)
                ? await SendAsync(call, file, isOutput, stop)
                : await SaveAsync(call, SnapshotPath.Of(file), stop);
        if (call.WantsJson)
        {
            Json.Write(isOutput ? call.Host.Error : call.Host.Out, summary, OutputJson.Pretty.SnapshotSummary);
            return ExitCode.Ok;
        }

        var screen = isOutput ? call.ErrorScreen : call.Screen;
        screen.Line(
            "saved ",
            Ink.Strong(summary.File),
            $"  revision {summary.Revision}, {ByteSize.Of(summary.FileBytes)}, from {member}"
        );
        screen.Hint("The file contains all values in clear text. Check it with 'concord snapshot status'.");
        return ExitCode.Ok;
    }

    /// <summary>A pipe cannot take anything back, so the backup is first completed in a private directory.</summary>
    private async Task<Saved> SendAsync(Invocation call, string file, bool isOutput, CancellationToken stop)
    {
        DirectoryInfo? directory = null;
        try
        {
            // Opening a named pipe blocks until it has a reader. It comes first, so that a failure ends the reader too.
            await using var pipe = isOutput
                ? call.Host.OpenOutPipe()
                : await Task.Run(() => File.Open(file, FileMode.Open, FileAccess.Write, FileShare.ReadWrite), stop)
                    .WaitAsync(stop);
            directory = Directory.CreateTempSubdirectory("concord-");
            var saved = await SaveAsync(call, new(directory.FullName, "backup"), stop);
            await using var backup = File.OpenRead(saved.Summary.File);
            await backup.CopyToAsync(pipe ?? call.Host.OutStream, stop).WaitAsync(stop);
            return saved with { Summary = saved.Summary with { File = file } };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                ExitCode.Failure,
                $"The backup was not sent to '{file}': {error.Message}",
                "Check its reader, and that TMPDIR has room for a copy."
            );
        }
        finally
        {
            directory?.Delete(recursive: true);
        }
    }

    private async Task<Saved> SaveAsync(Invocation call, SnapshotPath path, CancellationToken stop)
    {
        using var download = await SnapshotDownload.BeginAsync(call.Client, call.Get(_local), stop);
        var header = download.Header;
        var membership = MembershipCodec.Decode(header.Membership.Memory)
            ?? throw new CommandException(
                ExitCode.Failure,
                "The server's list of members cannot be read.",
                "Use the same version of this command as the server has."
            );
        var metadata = new SnapshotMetadata(new(header.Index), new(header.Term), membership);
        using (
            var writer = SnapshotFile.Create(
                new FileDisk(path.Directory),
                path.Name,
                metadata,
                new(header.ClusterId, header.MemberId, header.MemberName)
            )
        )
        {
            await CopyAsync(call, download, writer, stop);
            writer.Commit();
        }

        return new(SummaryOf(Path.Combine(path.Directory, path.Name), download, membership), header.MemberName);
    }

    private static async Task CopyAsync(
        Invocation call,
        SnapshotDownload download,
        SnapshotWriter writer,
        CancellationToken stop
    )
    {
        using var progress = new Progress(call.Host, "saving");
        await foreach (var piece in download.ReadAsync(stop))
        {
            writer.Write(piece.Span);
            progress.Show(writer.BodyBytes, download.Header.SizeHint);
        }

        if (download.End!.Bytes != writer.BodyBytes || download.End.Crc32C != writer.BodyChecksum)
        {
            throw new CommandException(
                ExitCode.Failure,
                "The data was damaged in transit, so nothing was saved.",
                "Save again. If it happens again, the network or one of the machines damages data."
            );
        }
    }

    private static SnapshotSummary SummaryOf(string file, SnapshotDownload download, Membership membership) =>
        new()
        {
            File = file,
            FileBytes = new FileInfo(file).Length,
            ClusterId = MemberArguments.Hex(download.Header.ClusterId),
            MemberId = MemberArguments.Hex(download.Header.MemberId),
            Members = SnapshotSummary.NamesOf(membership),
            Revision = download.Header.Revision,
            CompactedRevision = download.Header.CompactedRevision,
        };

    private sealed record Saved(SnapshotSummary Summary, string Member);
}
