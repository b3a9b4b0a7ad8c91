using System.Globalization;
using Concord.Http.InProcess;
using Grpc.Core;

namespace Concord.Api.Etcd.Json;

/// <summary>Converts the headers of an HTTP request to the metadata of the call.</summary>
internal static class GatewayMetadata
{
    private const string Prefix = "Grpc-Metadata-";
    private const string Bearer = "Bearer ";

    /// <summary>A longer timeout has no effect, and dates have an upper limit.</summary>
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(365);

    /// <summary>The token, and all headers with the prefix "Grpc-Metadata-".</summary>
    public static Metadata Of(HttpRequest request)
    {
        var metadata = new Metadata();
        ForwardedClient.Add(metadata, request.HttpContext);
        if (request.Headers.Authorization.ToString() is { Length: > 0 } token)
        {
            Add(
                metadata,
                Protocol.Etcd.EtcdHeaders.Token,
                token.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase) ? token[Bearer.Length..] : token,
                "Authorization"
            );
        }

        foreach (var (name, value) in request.Headers)
        {
            if (
                name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase)
                && name[Prefix.Length..].ToLowerInvariant() is { Length: > 0 } own
                && !IsReserved(own)
            )
            {
                Add(metadata, own, value.ToString(), name);
            }
        }

        return metadata;
    }

    /// <summary>
    /// A client must not set headers of the connection or of gRPC itself, because this call has its own.
    /// </summary>
    private static bool IsReserved(string name) =>
        name.StartsWith("grpc-", StringComparison.Ordinal)
        || name.StartsWith("content-", StringComparison.Ordinal)
        || name.StartsWith("proxy-", StringComparison.Ordinal)
        || name.StartsWith(ForwardedClient.HeaderPrefix, StringComparison.Ordinal)
        || name
            is "host"
                or "te"
                or "trailer"
                or "connection"
                or "keep-alive"
                or "transfer-encoding"
                or "upgrade"
                or "expect"
                or "origin";

    /// <exception cref="RpcException">gRPC cannot send the header.</exception>
    private static void Add(Metadata metadata, string name, string value, string header)
    {
        var isBinary = name.EndsWith(Metadata.BinaryHeaderSuffix, StringComparison.Ordinal);
        if (!name.All(static one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_' or '.'))
        {
            throw Invalid(header, "its name has other characters than letters, digits, '-', '_' and '.'");
        }

        if (!isBinary)
        {
            metadata.Add(
                name,
                value.All(static one => one is >= ' ' and <= '~')
                    ? value
                    : throw Invalid(
                        header,
                        "its value is not plain ASCII; send bytes in a header whose name ends with -bin"
                    )
            );
            return;
        }

        var bytes = new byte[value.Length];
        metadata.Add(
            name,
            Convert.TryFromBase64String(value.PadRight((value.Length + 3) / 4 * 4, '='), bytes, out var length)
                ? bytes[..length]
                : throw Invalid(header, "its value is not base64")
        );
    }

    private static RpcException Invalid(string header, string reason) =>
        new(new(StatusCode.InvalidArgument, $"invalid header {header}: {reason}"));

    /// <summary>
    /// The header "Grpc-Timeout": a number of up to eight digits and its unit (gRPC over HTTP/2, "Timeout"). Null if
    /// there is none.
    /// </summary>
    /// <exception cref="RpcException">The value is not valid.</exception>
    public static DateTime? DeadlineOf(HttpRequest request)
    {
        var text = request.Headers["Grpc-Timeout"].ToString();
        if (text.Length == 0)
        {
            return null;
        }

        double? unitTicks = text[^1] switch
        {
            'H' => TimeSpan.TicksPerHour,
            'M' => TimeSpan.TicksPerMinute,
            'S' => TimeSpan.TicksPerSecond,
            'm' => TimeSpan.TicksPerMillisecond,
            'u' => TimeSpan.TicksPerMicrosecond,
            'n' => 1.0 / TimeSpan.NanosecondsPerTick,
            _ => null,
        };
        return
            unitTicks is { } one
            && text.Length <= 9
            && int.TryParse(
                text.AsSpan(0, text.Length - 1),
                NumberStyles.None,
                CultureInfo.InvariantCulture,
                out var count
            )
            ? DateTime.UtcNow.AddTicks((long)Math.Min(count * one, TimeoutMax.Ticks))
            : throw new RpcException(
                new(
                    StatusCode.InvalidArgument,
                    $"invalid grpc-timeout \"{text}\": give a number and one of H, M, S, m, u, n"
                )
            );
    }
}
