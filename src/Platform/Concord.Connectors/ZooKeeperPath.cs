using Concord.ZooKeeper;

namespace Concord.Connectors;

/// <summary>
/// Checks which texts can be the path of a node (ZooKeeper's PathUtils.validatePath), and finds the ancestors of a
/// node.
/// </summary>
internal static class ZooKeeperPath
{
    /// <summary>Why a text cannot be the path of a node; null if it can.</summary>
    public static string? Problem(string path) =>
        path.Split('/').Skip(1).Any(static part => part is "" or "." or "..")
            ? $"'{path}' cannot be a path in ZooKeeper: no part of it may be empty, '.' or '..'"
        : path.Any(static c =>
            c is < ' ' or (>= '\u007f' and <= '\u009f') or (>= '\ud800' and <= '\uf8ff') or >= '\ufff0'
        )
            ? $"'{path}' cannot be a path in ZooKeeper: it has a character that is not allowed there"
        : null;

    /// <summary>The ancestors of <c>/a/b/c</c>: <c>/a</c>, then <c>/a/b</c>.</summary>
    public static IEnumerable<string> Above(string path)
    {
        for (var slash = path.IndexOf('/', 1); slash > 0; slash = path.IndexOf('/', slash + 1))
        {
            yield return path[..slash];
        }
    }

    /// <summary>
    /// Finds the nearest existing node from a path upwards, and the missing nodes below it, parents first. It reads no
    /// node above that one, because a user often has rights only on its own path.
    /// </summary>
    public static async Task<(string Nearest, IReadOnlyList<string> Missing)> FindAsync(
        ZooKeeperClient client,
        string path,
        CancellationToken cancellation
    )
    {
        var missing = new List<string>();
        foreach (var one in Above(path).Append(path).Reverse())
        {
            if (await client.ExistsAsync(one, cancellation).ConfigureAwait(false) is not null)
            {
                return (one, missing);
            }

            missing.Insert(0, one);
        }

        return ("/", missing);
    }
}
