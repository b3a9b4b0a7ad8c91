namespace Concord.Connectors;

/// <summary>
/// Where an etcd is: <c>etcd[s]://[USER:PASSWORD@]HOST[:PORT][,HOST[:PORT]…]</c>, with an "s" for TLS.
/// </summary>
/// <param name="Servers">Members of one cluster.</param>
public sealed record EtcdAddress(
    IReadOnlyList<(string Host, int Port)> Servers,
    bool IsSecure,
    string User,
    string Password
)
{
    private const int UsualPort = 2379;

    public StoreTls Tls { get; init; } = StoreTls.None;

    /// <summary>Without the password.</summary>
    public override string ToString() => $"etcd{(IsSecure ? "s" : "")}://{StoreUrl.Show(Servers)}";

    /// <param name="problem">What is wrong with the text, and how it is written.</param>
    public static EtcdAddress? Parse(string text, out string problem)
    {
        ArgumentNullException.ThrowIfNull(text);
        problem =
            "write etcd://HOST:PORT, with commas between several members, "
            + "etcds:// for TLS and USER:PASSWORD@ before the hosts if it asks for one";
        if (StoreUrl.Parse(text, UsualPort, ref problem) is not { Scheme: "etcd" or "etcds", Path: "" } url)
        {
            return null;
        }

        var (user, password) = url.User.Split(':', 2) is [var name, var secret] ? (name, secret) : (url.User, "");
        return new(url.Servers, url.Scheme == "etcds", Uri.UnescapeDataString(user), Uri.UnescapeDataString(password));
    }
}
