using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Audit;

namespace Concord.Cli.Audit;

internal sealed record AuditList(IReadOnlyList<AuditEntry> Entries, bool More);

internal sealed class AuditListCommand : CliCommand
{
    private readonly AuditFilterOptions _filter = new();
    private readonly Option<long?> _limit = NumberOption.Create(
        "--limit",
        "COUNT",
        "At most this many entries. Default: 50",
        min: 1
    );

    public AuditListCommand()
        : base("list", "List entries of the audit log, newest first.")
    {
        _filter.AddTo(this);
        Add(_limit);
        Add(OutputOption.TableOrJson());
    }

    public override IReadOnlyList<string> Examples { get; } =
    ["concord audit list --target orders/prod --since 7d", "concord audit list --actor ada --action release -o json"];

    protected override async Task<ExitCode> RunAsync(Invocation call, CancellationToken stop)
    {
        var limit = (int)Math.Min(call.Get(_limit) ?? 50, int.MaxValue - 1);
        var found = await call.Client.Audit.ReadAsync(_filter.Read(call), stop).Take(limit + 1).ToListAsync(stop);
        var list = new AuditList([.. found.Take(limit)], found.Count > limit);
        await AuditCommands.WarnIfOffAsync(call, stop);
        if (call.WantsJson)
        {
            call.WriteJson(list, OutputJson.Pretty.AuditList);
        }
        else if (found.Count == 0)
        {
            call.Screen.Line("No entries.");
        }
        else
        {
            Write(call, list);
        }

        return ExitCode.Ok;
    }

    private static void Write(Invocation call, AuditList list)
    {
        var table = new TableView(
            new("ENTRY", KeepWidth: true, Right: true),
            new("TIME", KeepWidth: true),
            new("WHO"),
            new("FROM"),
            new("ACTION", KeepWidth: true),
            new("TARGET"),
            new("DETAIL")
        );
        foreach (var entry in list.Entries)
        {
            table.Row(
                $"{entry.Sequence}",
                Moment.Local(entry.Time, call.Host.Time),
                Visible.Of(Who(entry)),
                Visible.Of(entry.Address),
                Ink.Strong(Visible.Of(entry.Action)),
                Visible.Of(entry.Target),
                Visible.Of(entry.Reason.Length > 0 ? $"{entry.Detail} \"{entry.Reason}\"".TrimStart() : entry.Detail)
            );
        }

        call.Screen.Table(table);
        if (list.More)
        {
            call.Screen.Hint($"Older ones:  --before {list.Entries[^1].Sequence}");
        }
    }

    /// <summary>Only an authenticated name stands without parentheses.</summary>
    private static string Who(AuditEntry entry) =>
        entry.User.Length > 0 ? entry.User
        : entry.Author.Length > 0 ? $"({entry.Author})"
        : entry.Address.Length > 0 ? "(anonymous)"
        : "(server)";
}
