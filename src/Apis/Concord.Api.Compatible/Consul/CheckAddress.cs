using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using Concord.Registry.Model;

namespace Concord.Api.Compatible.Consul;

/// <summary>Turns a check's target, which was written for Consul's agent, into one that a server can call.</summary>
internal static partial class CheckAddress
{
    /// <summary>Readers of the registry see the URL, so its user and password become a header.</summary>
    /// <returns>The authorization is null if the URL has no user.</returns>
    public static (string Url, string? Authorization) WithoutUser(string url)
    {
        if (UserInUrl().Match(url).Groups["user"] is not { Success: true } user)
        {
            return (url, null);
        }

        var pair = user.Value.Contains(':', StringComparison.Ordinal) ? user.Value : $"{user.Value}:";
        var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(Uri.UnescapeDataString(pair)));
        return (url.Remove(user.Index, user.Length + 1), $"Basic {encoded}");
    }

    /// <summary>
    /// The agent runs on the host of the service, so <c>localhost</c> means that host. The rules for targets apply to
    /// the result like to any other, when the check connects.
    /// </summary>
    /// <param name="node">The address of the caller.</param>
    /// <param name="address">The address that the service has registered, or empty.</param>
    public static HealthCheck OnHostOf(HealthCheck check, string node, string address)
    {
        var isTcp = check.Kind == HealthCheckKind.Tcp;

        // A caller on the server's own host means what it says.
        if (
            node is "" or "127.0.0.1" or "::1"
            || !Uri.TryCreate(isTcp ? $"tcp://{check.Target}" : check.Target, UriKind.Absolute, out var target)
            || !IsLocal(target.Host)
        )
        {
            return check;
        }

        var host = Uri.CheckHostName(address) == UriHostNameType.Unknown || IsLocal(address) ? node : address;
        return Uri.TryCreate(new UriBuilder(target) { Host = host }.ToString(), UriKind.Absolute, out var moved)
            ? check with
            {
                Target = isTcp ? moved.Authority : moved.AbsoluteUri,
            }
            : throw AdapterErrors.Invalid(
                "The check of localhost cannot be sent to the address of the service.",
                "Address",
                "Give the service a valid host name, or name the host in the check."
            );
    }

    /// <summary>Services often put the address that they listen on into their check, which may be 0.0.0.0.</summary>
    private static bool IsLocal(string host) =>
        IPAddress.TryParse(host, out var address)
            ? IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
            : host.Equals("localhost", StringComparison.OrdinalIgnoreCase);

    /// <summary>As in Go, the last @ before the path ends the password.</summary>
    [GeneratedRegex("^[^/]*//(?<user>[^/?#]*)@")]
    private static partial Regex UserInUrl();
}
