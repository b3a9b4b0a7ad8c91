namespace Concord.Connectors;

/// <summary>
/// Where a ZooKeeper is, as its clients write it:
/// <c>zookeeper[s]://[USER:PASSWORD@]HOST[:PORT][,HOST[:PORT]…][/PATH]</c>. All keys are below the path.
/// </summary>
/// <param name="Path">Begins with a slash, or is empty.</param>
public sealed record ZooKeeperAddress(
    IReadOnlyList<(string Host, int Port)> Servers,
    bool IsSecure,
    string Digest,
    string Path
)
{
    private const int UsualPort = 2181;

    public StoreTls Tls { get; init; } = StoreTls.None;

    /// <summary>Without the password.</summary>
    public override string ToString() => $"zookeeper{(IsSecure ? "s" : "")}://{StoreUrl.Show(Servers)}{Path}";

    /// <param name="problem">What is wrong with the text, and how it is written.</param>
    public static ZooKeeperAddress? Parse(string text, out string problem)
    {
        ArgumentNullException.ThrowIfNull(text);
        problem =
            "write zookeeper://HOST:PORT/PATH, with commas between several HOST:PORT, "
            + "zookeepers:// for TLS and USER:PASSWORD@ before the hosts if it asks for one";
        if (StoreUrl.Parse(text, UsualPort, ref problem) is not { Scheme: "zookeeper" or "zookeepers" } url)
        {
            return null;
        }

        var digest = Uri.UnescapeDataString(url.User);
        if (digest.Length > 0 && !digest.Contains(':', StringComparison.Ordinal))
        {
            problem = "ZooKeeper needs a user name with the password: write USER:PASSWORD@ before the hosts";
            return null;
        }

        if (url.Path.Length > 0 && ZooKeeperPath.Problem(url.Path) is { } wrong)
        {
            problem = wrong;
            return null;
        }

        return new(url.Servers, url.Scheme == "zookeepers", digest, url.Path);
    }
}
