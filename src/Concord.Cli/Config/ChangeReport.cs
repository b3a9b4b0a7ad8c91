using Concord.Cli.Output;
using Concord.Client.Configs;
using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

internal sealed record CountsJson(
    int Total,
    int Applied,
    int Delivered,
    int Pending,
    int Rejected,
    int Lost,
    int Refused,
    int RestartPending
)
{
    public static CountsJson Of(V1.FleetCounts one) =>
        new(
            one.Total,
            one.Applied,
            one.Delivered,
            one.Pending,
            one.Rejected,
            one.Lost,
            one.Refused,
            one.RestartPending
        );
}

/// <summary>A release, a rollout or a review. The fields are those of <c>ChangeEntry</c> in the API.</summary>
internal sealed record ChangeReport(
    string Kind,
    long Number,
    string State,
    DateTimeOffset Time,
    string Author,
    string Message,
    IReadOnlyList<string> Environments,
    int MoreEnvironments,
    IReadOnlyList<KeyChange> Changes,
    bool MoreChanges,
    CountsJson? Instances,
    IReadOnlyList<InstanceReason> Rejections,
    string Detail,
    bool IsEmergency,
    bool WaitsForMe,
    IReadOnlyList<string> WrittenBy,
    IReadOnlyList<string> ApprovedBy
)
{
    public static ChangeReport Of(V1.ChangeEntry entry) =>
        new(
            entry.Kind,
            entry.Number,
            entry.State,
            FleetText.Time(entry.TimeUnixMs),
            entry.Author,
            entry.Message,
            [.. entry.Scopes.Select(static one => $"{one.Application}/{one.Environment}")],
            entry.MoreScopes,
            [.. entry.Changes.Select(static one => one.ToRecord())],
            entry.MoreChanges,
            entry.Instances is null ? null : CountsJson.Of(entry.Instances),
            [.. entry.Rejections.Select(static one => new InstanceReason(one.Instance, one.Reason))],
            entry.Detail,
            entry.IsEmergency,
            entry.WaitsForMe,
            entry.WrittenBy,
            entry.ApprovedBy
        );

    public static void Write(Invocation call, V1.ChangeEntry entry)
    {
        var (screen, one) = (call.Screen, Of(entry));
        var kind = one.Kind is "rollout" or "review" ? $"{one.Kind} {one.Number} {one.State}" : $"release {one.Number}";
        var more = one.MoreEnvironments > 0 ? $" and {one.MoreEnvironments} more" : "";
        screen.Line(
            Ink.Dim($"{Moment.Local(one.Time, call.Host.Time)}  "),
            Ink.Strong(kind),
            $"  {string.Join(", ", one.Environments)}{more}  {Visible.Of(V1.Credit.Of(entry))}  ",
            entry.Instances is { Total: > 0 } counts ? FleetText.Of(counts) : ""
        );
        var detail = V1.Credit.DetailBeside(entry);
        if ($"{one.Message}  {(one.IsEmergency ? "EMERGENCY: " : "")}{detail}".Trim() is { Length: > 0 } text)
        {
            screen.Line($"  {Visible.Of(text)}");
        }

        foreach (var flag in entry.Flags)
        {
            var where = entry.Scopes.Count > 1 ? $" in {flag.Id.Application}/{flag.Id.Environment}" : "";
            var was = flag.Before.Length > 0 ? $"before: {flag.Before}" : "new";
            screen.Line(
                Ink.Strong($"  {Visible.Of(flag.Name)}"),
                Visible.Of($"{where}: {(flag.After.Length > 0 ? flag.After : "removed")} "),
                Ink.Dim($"({Visible.Of(was)})")
            );
        }

        var keys = entry
            .Changes.Where(change => !entry.Flags.Any(flag => flag.Covers(change)))
            .Select(static change => change.ToRecord())
            .ToList();
        if (ChangeList.ByPath(keys) is { Count: > 1 } documents)
        {
            DistinctDiffs.WriteConfigurations(screen, documents, indent: "  ");
        }
        else
        {
            ChangeList.WriteRows(screen, ChangeList.RowsOf(keys));
        }

        if (one.MoreChanges)
        {
            screen.Line(Ink.Dim($"  … more with 'concord config show {one.Number}'"));
        }

        Rollouts.RolloutReport.Reasons(screen, one.Rejections);
    }
}
