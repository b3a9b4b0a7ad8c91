using System.Net;
using System.Net.Sockets;

namespace Concord.Admission;

/// <summary>The part of an address that identifies a client. It is the same on every connection.</summary>
public static class ClientAddress
{
    /// <summary>
    /// An internet provider usually assigns this many bytes of an IPv6 address. The customer can choose the rest.
    /// </summary>
    private const int NetworkBytes = 8;

    public static string Of(IPAddress? address) =>
        address switch
        {
            null => "",
            { IsIPv4MappedToIPv6: true } => address.MapToIPv4().ToString(),
            { AddressFamily: AddressFamily.InterNetworkV6 } when !IPAddress.IsLoopback(address) => Convert.ToHexString(
                address.GetAddressBytes().AsSpan(0, NetworkBytes)
            ),
            _ => address.ToString(),
        };
}
