using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Serialization;

namespace Concord.Cli.Production;

/// <summary>What <c>concord init</c> must remember of a member, whose own folder may have moved to its host.</summary>
/// <param name="Host">A name, or an IP address without brackets.</param>
/// <param name="Port">That for clients. Members use the next one.</param>
/// <param name="Aliases">Further names and addresses in its certificate.</param>
internal sealed record MemberPlan(int Number, string Host, int Port, IReadOnlyList<string> Aliases, string BackupTo)
{
    public const int KnownVersion = 1;

    private const int DefaultPort = 2379;

    public int Version { get; init; } = KnownVersion;

    [JsonIgnore]
    public string Name => string.Create(CultureInfo.InvariantCulture, $"n{Number}");

    [JsonIgnore]
    public string ClientUrl => Url(Host, Port);

    [JsonIgnore]
    public string PeerUrl => Url(Host, Port + 1);

    [JsonIgnore]
    public string ListenClientUrl => Url(ListenHost, Port);

    [JsonIgnore]
    public string ListenPeerUrl => Url(ListenHost, Port + 1);

    /// <summary>A server listens on addresses, and a name may have several. <c>::</c> includes IPv4.</summary>
    private string ListenHost =>
        Host == "localhost" || IPAddress.TryParse(Host, out _) ? Host
        : Socket.OSSupportsIPv6 ? "::"
        : "0.0.0.0";

    /// <param name="text">HOST or HOST:PORT. An IPv6 address with a port is in brackets.</param>
    /// <exception cref="CommandException">It is not an address.</exception>
    public static (string Host, int Port) ParseAddress(string text)
    {
        var colon = text.LastIndexOf(':');
        var hasPort = text.StartsWith('[')
            ? text.Contains("]:", StringComparison.Ordinal)
            : text.AsSpan().Count(':') == 1 && !text.Contains('/', StringComparison.Ordinal);
        if (!hasPort)
        {
            return (ParseHost(text), DefaultPort);
        }

        return
            ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port is > 0 and < ushort.MaxValue
            ? (ParseHost(text[..colon]), port)
            : throw new CommandException(
                ExitCode.Usage,
                $"'{text}' has no valid port.",
                "Write the port for clients, from 1 to 65534. Members use the next one."
            );
    }

    /// <inheritdoc cref="ParseAddress"/>
    public static string ParseHost(string text)
    {
        const string Remedy = "Write a host name or an IP address that others can connect to, without a scheme.";
        var host = (text is ['[', .. var inner, ']'] ? inner : text).ToLowerInvariant();
        if (!IPAddress.TryParse(host, out var address))
        {
            return IsName(host) ? host : throw new CommandException(ExitCode.Usage, $"'{text}' is not a host.", Remedy);
        }

        // The parser also takes "10.0.1" and "010.0.0.1", for addresses that nobody means.
        var isPlain =
            address.AddressFamily == AddressFamily.InterNetwork
                ? address.ToString() == host
                : !host.AsSpan().ContainsAny('%', '[');
        return isPlain && !address.Equals(IPAddress.Any) && !address.Equals(IPAddress.IPv6Any)
            ? address.ToString()
            : throw new CommandException(ExitCode.Usage, $"'{text}' is not the address of a host.", Remedy);
    }

    public bool SharesPortWith(MemberPlan other) => Host == other.Host && Math.Abs(Port - other.Port) < 2;

    private static bool IsName(string host) =>
        host.Length <= 253
        && host.Split('.') is var labels
        && !labels[^1].All(char.IsAsciiDigit)
        && labels.All(static label =>
            label is [not '-', ..] and { Length: < 64 }
            && !label.EndsWith('-')
            && label.All(static one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_')
        );

    private static string Url(string host, int port) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"https://{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{port}"
        );
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    WriteIndented = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(MemberPlan))]
internal sealed partial class MemberPlanJson : JsonSerializerContext;
