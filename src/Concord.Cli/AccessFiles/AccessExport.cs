using Concord.Cli.Config;

namespace Concord.Cli.AccessFiles;

internal static class AccessExport
{
    /// <summary>The text of <see cref="AccessReader.FileName"/>, without the entries of other access files.</summary>
    /// <returns>The text, and the stamps of its entries for the <see cref="Configuration.Bulk.Manifest"/>.</returns>
    public static async Task<(string Text, SortedDictionary<string, string> Stamps)> ReadAsync(
        Invocation call,
        string root,
        CancellationToken stop
    )
    {
        var cluster = await ClusterAccess.ReadAsync(call.Client, stop);
        var set = cluster.Set;
        if (!cluster.IsRoot)
        {
            PublishReport.Warn(call, ["Only root exports all access. You get the grants and shares of what you own."]);
            set.Policies = null;
            set.Shares!.RemoveWhere(one => !cluster.Owns(one.Application));
            set.Roles = cluster.Roles.Where(static one => one.Value.Count > 0).ToDictionary();
        }

        var files = Directory.Exists(root) ? AccessReader.FilesIn(root) : [];
        var others = AccessReader.Read(files.Where(static one => Path.GetFileName(one) != AccessReader.FileName));
        if (others.Places.Count > 0)
        {
            PublishReport.Warn(call, ["The entries of other access files stay as they are. 'plan' compares them."]);
        }

        set.Shares!.ExceptWith(others.Shares ?? []);
        set.Roles = Without(set.Roles, others.Roles);
        set.Trust = Without(set.Trust, others.Trust);
        set.Policies = Without(set.Policies, others.Policies);
        var stamps = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (pattern, policy) in set.Policies ?? [])
        {
            Stamp($"policy {pattern}", AccessWriter.Lines(policy));
        }

        foreach (var (name, rule) in set.Trust ?? [])
        {
            Stamp($"trust {name}", AccessWriter.Lines(rule));
        }

        return (AccessWriter.Write(set), stamps);

        void Stamp(string subject, IEnumerable<string> lines) =>
            stamps[subject] = cluster.Applied.StampOf(subject, lines);
    }

    private static Dictionary<string, T>? Without<T>(Dictionary<string, T>? all, Dictionary<string, T>? others) =>
        all?.Where(one => others?.ContainsKey(one.Key) != true).ToDictionary();
}
