using System.CommandLine;
using System.Net;
using Concord.Benchmarks.Http2;

namespace Concord.Benchmarks.Commands;

/// <summary>Options that several commands share.</summary>
internal static class CommonOptions
{
    public static Option<string> Endpoint() =>
        new("--endpoint")
        {
            Description =
                "The client address of the server, as HOST:PORT. For TLS, write https:// before it. "
                + "On Linux, SSL_CERT_FILE can name the certificate to trust.",
            DefaultValueFactory = _ => "127.0.0.1:2379",
        };

    public static Option<int?> ServerPid() =>
        new("--server-pid")
        {
            Description = "The process id of the server, to read its processor time and memory from /proc.",
        };

    public static Option<string> User() =>
        new("--user")
        {
            Description =
                "Signs in as NAME:PASSWORD. Each call then has the token and a deadline, as in a real service.",
        };

    public static Option<string> Label() =>
        new("--label")
        {
            Description = "The name of the measured server in the results.",
            DefaultValueFactory = _ => "concord",
        };

    public static Option<string?> Out() =>
        new("--out") { Description = "A file to append the results to, as JSON lines." };

    public static Option<int> Connections() =>
        new("--connections")
        {
            Description =
                "How many TCP connections to open. 0 opens 8, or fewer if there are fewer clients, "
                + "or more if the server allows too few streams on each.",
            DefaultValueFactory = _ => 0,
        };

    public static Option<double> Seconds(double seconds) =>
        new("--seconds") { Description = "How long to measure.", DefaultValueFactory = _ => seconds };

    public static Option<double> WarmUp(double seconds) =>
        new("--warm-up") { Description = "Seconds of load before measuring.", DefaultValueFactory = _ => seconds };

    /// <exception cref="ArgumentException">The text is not HOST:PORT.</exception>
    public static DnsEndPoint Parse(string endpoint)
    {
        var parts = endpoint.Split("://", 2);
        var (scheme, address) = (parts.Length == 2 ? parts[0] : "http", parts[^1]);
        var colon = address.LastIndexOf(':');
        if (scheme is not ("http" or "https") || colon <= 0 || !ushort.TryParse(address[(colon + 1)..], out var port))
        {
            throw new ArgumentException($"--endpoint '{endpoint}' is not HOST:PORT, such as 127.0.0.1:2379.");
        }

        return scheme == "https" ? new TlsEndPoint(address[..colon], port) : new DnsEndPoint(address[..colon], port);
    }
}
