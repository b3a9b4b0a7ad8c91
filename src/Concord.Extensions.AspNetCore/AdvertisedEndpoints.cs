using System.Net;
using Concord.Client.Registry;
using Microsoft.AspNetCore.Http;

namespace Concord.Extensions.AspNetCore;

/// <summary>Converts the addresses that a server listens on to the addresses that other hosts use.</summary>
internal static class AdvertisedEndpoints
{
    /// <param name="isHttp2Only">Tells whether a port speaks only HTTP/2. Its endpoint is for gRPC, because a plain
    /// HTTP client fails there.</param>
    /// <param name="localAddress">Called only if the server listens on every address. Its argument is true if these
    /// are only the IPv4 addresses.</param>
    public static async Task<IReadOnlyList<ServiceEndpoint>> OfAsync(
        IEnumerable<string> bound,
        Func<int, bool> isHttp2Only,
        string? advertisedHost,
        Func<bool, Task<string>> localAddress
    )
    {
        var endpoints = new List<ServiceEndpoint>();
        foreach (var text in bound)
        {
            var address = BindingAddress.Parse(text);
            if (address.IsUnixPipe || address.IsNamedPipe)
            {
                continue;
            }

            var host = advertisedHost
                ?? (
                    IsEverywhere(address.Host)
                        ? await localAddress(address.Host == "0.0.0.0").ConfigureAwait(false)
                        : address.Host.Trim('[', ']')
                );
            var scheme =
                !isHttp2Only(address.Port) ? address.Scheme
                : address.Scheme == "https" ? "grpcs"
                : "grpc";
            var name =
                endpoints.Count == 0 ? ServiceEndpoint.DefaultName
                : endpoints.Exists(one => one.Name == scheme) ? $"{scheme}-{address.Port}"
                : scheme;
            endpoints.Add(new(scheme, host, address.Port, name));
        }

        return endpoints;
    }

    public static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private static bool IsEverywhere(string host) =>
        host is "+" or "*"
        || (
            IPAddress.TryParse(host.Trim('[', ']'), out var address)
                ? address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
                : !host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
                    && Uri.CheckHostName(host) == UriHostNameType.Unknown
        );
}
