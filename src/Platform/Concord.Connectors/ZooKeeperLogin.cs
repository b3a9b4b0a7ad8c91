using Concord.ZooKeeper;

namespace Concord.Connectors;

/// <summary>Opens sessions with one of the servers of a ZooKeeper, and explains its refusals.</summary>
/// <param name="root">The path that is used, for messages.</param>
/// <param name="timeLimit">The timeout for one connection. It is shared among the servers.</param>
internal sealed class ZooKeeperLogin(ZooKeeperAddress address, string root, TimeSpan timeLimit)
{
    /// <summary>
    /// This is longer than the pause between two comparisons of a mirror, so that many comparisons use the same
    /// session.
    /// </summary>
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(30);

    private int _next;

    /// <summary>
    /// Connects to the next server that answers. The last connection has ended, so its server may be down, or may
    /// accept connections and never answer.
    /// </summary>
    public async Task<ZooKeeperClient> ConnectAsync(CancellationToken cancellation)
    {
        var digest = address.Digest.Length > 0 ? address.Digest : null;
        for (var failures = 0; ; failures++)
        {
            // The next attempt continues from here, also if the caller gives this one up.
            var (host, port) = address.Servers[_next];
            _next = (_next + 1) % address.Servers.Count;
            using var attempt = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            attempt.CancelAfter(timeLimit / address.Servers.Count);
            try
            {
                var stream = await StoreSocket.ConnectAsync(host, port, attempt.Token).ConfigureAwait(false);
                if (address.IsSecure)
                {
                    stream = await StoreTlsStream
                        .OpenAsync(stream, (host, port), address.Servers, address.Tls, attempt.Token)
                        .ConfigureAwait(false);
                }

                return await ZooKeeperClient
                    .OpenAsync(stream, SessionTimeout, digest, attempt.Token)
                    .ConfigureAwait(false);
            }
            catch (Exception) when (!cancellation.IsCancellationRequested && failures + 1 < address.Servers.Count)
            {
                // If all servers fail, the last failure is reported.
            }
        }
    }

    public MirrorException? Explain(Exception error) =>
        error switch
        {
            ZooKeeperProtocolException => new(
                $"{address} does not speak ZooKeeper's protocol.",
                "Check the port; zookeepers:// is for TLS.",
                error
            ),
            ZooKeeperSizeException { Size: var size } => new(
                $"{address} does not accept {size} bytes in one request, and nothing was changed.",
                "A release that changes so much needs a greater jute.maxbuffer, "
                    + "on the servers and on services that read whole documents; it is 1 MiB by default. "
                    + "Or publish it in parts, or keep large values elsewhere.",
                error
            ),
            ZooKeeperException { Error: ZooKeeperError.NoAuth or ZooKeeperError.AuthFailed, Path: var path } => new(
                $"{address} does not let "
                    + (address.Digest.Length > 0 ? $"the user '{address.Digest.Split(':')[0]}'" : "an anonymous user")
                    + $" read and write '{path}'.",
                "Check user and password in the address (zookeeper://USER:PASSWORD@HOST:PORT), "
                    + "and the rights on the node ('getAcl' in zkCli.sh): Concord needs c, d, r, w and a.",
                error
            ),
            ZooKeeperException { Error: ZooKeeperError.AuthSchemeRequired } => new(
                $"{address} requires SASL, or another scheme that this connection has not used.",
                "Concord does not support SASL. Switch sessionRequireClientSASLAuth off, "
                    + "and use a password (digest) or a client certificate (x509).",
                error
            ),
            ZooKeeperException { Error: ZooKeeperError.QuotaExceeded } => new(
                $"{address} has no room for more below '{root}' (its quota), and nothing was changed.",
                "Raise the quota ('setquota' in zkCli.sh). Concord tries again by itself.",
                error
            ),
            ZooKeeperException { Error: ZooKeeperError.Unimplemented } => new(
                $"{address} does not support the request.",
                "It needs version 3.4 or newer.",
                error
            ),
            ZooKeeperException => new(
                $"{address} refuses: {error.Message}.",
                "See its documentation for this answer.",
                error
            ),
            _ => null,
        };
}
