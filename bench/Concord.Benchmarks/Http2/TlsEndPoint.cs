using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace Concord.Benchmarks.Http2;

/// <summary>The address of a server that uses TLS.</summary>
internal sealed class TlsEndPoint(string host, int port) : DnsEndPoint(host, port)
{
    /// <summary>The certificates to trust instead of those of the system.</summary>
    public X509ChainPolicy? Trust { get; init; }
}
