using Concord.Cli.Output;
using Concord.Client;
using Concord.Protocol.V1;

namespace Concord.Cli.Status;

/// <param name="Version">Null if the answering member has never reached this one.</param>
internal sealed record MemberVersion(string Name, string? Version, bool IsReachable);

/// <summary>The versions of all members, also of those that are no endpoint, and the state of their upgrade.</summary>
/// <param name="DataNeeds">The oldest release that can open the data. Null if no member has said so.</param>
/// <param name="WaitsFor">The members that hold the upgrade back.</param>
internal sealed record ClusterVersions(
    IReadOnlyList<MemberVersion> Members,
    string UpgradesTo,
    bool IsFinal,
    string? DataNeeds,
    IReadOnlyList<string> WaitsFor
)
{
    /// <returns>Null if the endpoint cannot tell.</returns>
    public static async Task<ClusterVersions?> AskAsync(ConcordClient client, CancellationToken stop)
    {
        try
        {
            var told = await client.Cluster.GetVersionsAsync(new(), cancellationToken: stop);
            return new(
                [.. told.Members.Select(Of).OrderBy(static member => member.Name, StringComparer.Ordinal)],
                told.UpgradesTo,
                told.DataNeeds == told.UpgradesTo,
                told.DataNeeds.Length > 0 ? told.DataNeeds : null,
                told.WaitsFor
            );
        }
        catch (ConcordException)
        {
            // Agents and etcd lack the call. That says nothing about their health.
            return null;
        }
    }

    public void Write(Screen screen)
    {
        screen.Line(Ink.Dim("Members: "), Visible.Of(string.Join(", ", Members.Select(Describe))));
        screen.Line(Ink.Dim("Upgrade: "), Visible.Of(Upgrade()));
    }

    private static MemberVersion Of(GetVersionsResponse.Types.Member member) =>
        new(member.Name, member.Version.Length > 0 ? member.Version : null, member.IsReachable);

    private static string Describe(MemberVersion member) =>
        $"{member.Name} {member.Version ?? "unknown"}{(member.IsReachable ? "" : " (unreachable)")}";

    private string Upgrade()
    {
        if (IsFinal)
        {
            return $"final. No version before {UpgradesTo} can open the data.";
        }

        var downgrade = $"{DataNeeds ?? "An earlier version"} can still open the data.";
        return WaitsFor.Count == 0
            ? $"not final until the next audit entry, such as that of a release. {downgrade}"
            : $"not final. {downgrade} The new features of {UpgradesTo} wait for {string.Join(", ", WaitsFor)} "
                + "(older, unreachable or started with --defer-new-features).";
    }
}
