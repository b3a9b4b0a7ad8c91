using System.CommandLine;
using System.Globalization;
using Concord.Cli.Output;
using Concord.Mvcc.Audit;

namespace Concord.Cli.Audit;

/// <summary>It computes the hashes itself, so that it does not have to trust the server.</summary>
internal sealed class AuditVerifyCommand : CliCommand
{
    private readonly Option<string?> _file = new("--file")
    {
        HelpName = "FILE",
        Description = "Check an export instead of the cluster; - reads standard input",
    };

    private readonly Option<string?> _checkpoint = new("--checkpoint")
    {
        HelpName = "ENTRY:HASH",
        Description =
            "The checkpoint that an earlier run has printed. Without it, the command cannot detect that the "
            + "whole log was rewritten, or that its newest entries were removed",
    };

    public AuditVerifyCommand()
        : base("verify", "Check the hash chain of the audit log. It fails if an entry was changed or removed.")
    {
        Add(_file);
        Add(_checkpoint);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord audit verify", "concord audit verify --file audit.jsonl -o json"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var verifier = new AuditVerifier(call.Get(_checkpoint) is { } text ? ParseCheckpoint(text) : null);
        var entries = call.Get(_file) is { } path
            ? AuditFile.ReadAsync(path, call.Host, stop)
            : call.Client.Audit.ReadAsync(new() { OldestFirst = true }, stop);
        await foreach (var entry in entries)
        {
            verifier.Add(ToLink(entry));
        }

        var verdict = verifier.Complete();
        if (verdict.Problem is { } problem)
        {
            throw new CommandException(
                ExitCode.Failure,
                problem,
                "Compare it with other members and earlier exports. An export with filters has gaps too."
            )
            {
                Code = "audit_broken",
            };
        }

        Write(call, verdict);
        return ExitCode.Ok;
    }

    private static void Write(Invocation call, AuditVerdict verdict)
    {
        if (call.WantsJson)
        {
            call.WriteJson(verdict, OutputJson.Pretty.AuditVerdict);
        }
        else if (verdict.Entries == 0)
        {
            call.Screen.Line("No entries.");
        }
        else
        {
            call.Screen.Line(
                new Ink("intact", Palette.Added),
                verdict.Entries == 1 ? "  1 entry" : $"  {verdict.Entries} entries"
            );
            call.Screen.Line("checkpoint ", Ink.Strong(verdict.Checkpoint));
            call.Screen.Hint("Keep it outside of Concord, and pass it as --checkpoint next time.");
        }
    }

    private static (long, string) ParseCheckpoint(string text) =>
        text.Trim().Split(':') is [var number, { Length: 64 } hash]
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var sequence)
        && hash.All(char.IsAsciiHexDigitLower)
            ? (sequence, hash)
            : throw new CommandException(
                ExitCode.Usage,
                $"--checkpoint is '{text}', which is not ENTRY:HASH.",
                "Give the whole checkpoint that 'concord audit verify' has printed."
            );

    private static AuditEntry ToLink(Client.Audit.AuditEntry entry) =>
        new(
            entry.Sequence,
            entry.Oldest,
            entry.Revision,
            new(entry.Action, entry.Target)
            {
                TimeUnixMs = entry.Time.ToUnixTimeMilliseconds(),
                User = entry.User,
                Author = entry.Author,
                Address = entry.Address,
                Member = entry.Member,
                Detail = entry.Detail,
                Reason = entry.Reason,
            },
            entry.Previous,
            entry.Hash
        );
}
