using System.CommandLine;
using Concord.Cli.Output;
using Concord.Client.Audit;

namespace Concord.Cli.Audit;

internal sealed record AuditList(IReadOnlyList<AuditEntry> Entries, bool More);

internal sealed class AuditListCommand : CliCommand
{
    /// <summary>In fewer columns, the table would break its texts into single words.</summary>
    private const int TableWidthMin = 130;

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
        if (call.WantsJson)
        {
            call.WriteJson(list, OutputJson.Pretty.AuditList);
        }
        else if (found.Count == 0)
        {
            call.Screen.Line("No entries.");
        }
        else if (call.Screen is { IsTerminal: true, Width: < TableWidthMin })
        {
            WriteLines(call, list);
        }
        else
        {
            WriteTable(call, list);
        }

        if (list.More && !call.WantsJson)
        {
            call.Screen.Hint($"Older ones:  --before {list.Entries[^1].Sequence}");
        }

        return ExitCode.Ok;
    }

    private static void WriteLines(Invocation call, AuditList list)
    {
        foreach (var entry in list.Entries)
        {
            var time = Moment.Local(entry.Time, call.Host.Time);
            call.Screen.Line(
                Ink.Strong(Visible.Of(entry.Action)),
                Visible.Of($"  {entry.Target}  {Detail(entry)}".TrimEnd())
            );
            call.Screen.Line(
                Ink.Dim($"  entry {entry.Sequence}  {time}  "),
                Visible.Of($"{Who(entry)}  {entry.Address}".TrimEnd())
            );
        }
    }

    private static void WriteTable(Invocation call, AuditList list)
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
                Visible.Of(Detail(entry))
            );
        }

        call.Screen.Table(table);
    }

    private static string Detail(AuditEntry entry) =>
        entry.Reason.Length > 0 ? $"{entry.Detail} \"{entry.Reason}\"".TrimStart() : entry.Detail;

    /// <summary>Only an authenticated name stands without parentheses.</summary>
    private static string Who(AuditEntry entry) =>
        entry.User.Length > 0 ? entry.User
        : entry.Author.Length > 0 ? $"({entry.Author})"
        : entry.Address.Length > 0 ? "(no user)"
        : "(server)";
}
