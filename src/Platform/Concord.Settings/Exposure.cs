using System.Net;

namespace Concord.Settings;

/// <summary>The addresses that other hosts can reach without protection, and what anybody can do there.</summary>
public static class Exposure
{
    /// <param name="isAccessChecked">Access control is on.</param>
    public static IEnumerable<OptionProblem> Find(ServerOptions options, bool isAccessChecked) =>
        [.. OfAddresses(options), .. isAccessChecked ? [] : OfMissingUsers(options)];

    /// <summary>The result that follows from the options alone.</summary>
    public static IEnumerable<OptionProblem> OfAddresses(ServerOptions options)
    {
        if (
            options.ListenClientUrls.FirstOrDefault(static url => IsReachable(url) && url.Scheme == "http") is { } clear
        )
        {
            yield return new(
                "--listen-client-urls",
                $"{UrlText.Of(clear)} is open to other hosts and does not use TLS: "
                    + $"passwords, tokens and data can be read in transit; use https with --cert-file and --key-file"
            );
        }

        if (
            options.ListenRedisUrls.FirstOrDefault(static url =>
                IsReachable(url) && url.Scheme != ServerOptions.SecureRedisScheme
            ) is
            { } redis
        )
        {
            yield return new(
                "--listen-redis-urls",
                $"{UrlText.Of(redis)} is open to other hosts and does not use TLS: "
                    + $"passwords and settings can be read in transit; use rediss with --cert-file and --key-file"
            );
        }

        foreach (var listener in options.Compatible.Listeners)
        {
            if (listener.Urls.FirstOrDefault(static url => IsReachable(url) && url.Scheme == "http") is { } plain)
            {
                yield return new(
                    listener.Flag,
                    $"{UrlText.Of(plain)} is open to other hosts and does not use TLS: "
                        + $"credentials and data can be read in transit; use https with --cert-file and --key-file"
                );
            }
        }

        if (
            options.HasPeerPort
            && !options.PeerTls.DemandsCertificate
            && options.ListenPeerUrls.FirstOrDefault(IsReachable) is { } peers
        )
        {
            yield return new(
                "--listen-peer-urls",
                $"{UrlText.Of(peers)} is open to other hosts and does not require a certificate: "
                    + $"anybody who connects can pretend to be a member, and read and change everything; "
                    + $"set --peer-cert-file, --peer-key-file and --peer-trusted-ca-file"
            );
        }

        if (
            options.GossipListen is { } gossip
            && options.GossipKeyFile.Length == 0
            && !IPAddress.IsLoopback(gossip.Address)
        )
        {
            yield return new(
                "--gossip-listen",
                $"{gossip} is open to other hosts and is not encrypted: "
                    + $"anybody who sends packets to it can declare any host dead; set --gossip-key-file"
            );
        }
    }

    /// <summary>If clients must show a certificate, the address is protected, even without users.</summary>
    public static IEnumerable<OptionProblem> OfMissingUsers(ServerOptions options)
    {
        if (OpenForAll(options) is { } open)
        {
            yield return new(
                "--listen-client-urls",
                $"{UrlText.Of(open)} is open to other hosts and access control is off: anybody who connects can read "
                    + $"and change everything; first listen on a loopback address only, and run 'concord auth enable'"
            );
        }

        if (
            options.ListenRedisUrls.FirstOrDefault(url =>
                IsReachable(url)
                && (url.Scheme != ServerOptions.SecureRedisScheme || !options.ClientTls.DemandsCertificate)
            ) is
            { } redis
        )
        {
            yield return new(
                "--listen-redis-urls",
                $"{UrlText.Of(redis)} is open to other hosts and access control is off: "
                    + $"anybody who connects can read all published settings; use 'concord auth enable'"
            );
        }

        foreach (var listener in options.Compatible.Listeners)
        {
            if (listener.Urls.FirstOrDefault(url => IsOpenForAll(url, options)) is { } api)
            {
                yield return new(
                    listener.Flag,
                    $"{UrlText.Of(api)} is open to other hosts and access control is off: "
                        + $"anybody who connects can use this API; use 'concord auth enable'"
                );
            }
        }
    }

    /// <summary>
    /// An address where clients of other hosts can read and change everything while access control is off, or null.
    /// </summary>
    public static Uri? OpenForAll(ServerOptions options) =>
        options.ListenClientUrls.FirstOrDefault(url => IsOpenForAll(url, options));

    private static bool IsOpenForAll(Uri url, ServerOptions options) =>
        IsReachable(url) && (url.Scheme != "https" || !options.ClientTls.DemandsCertificate);

    private static bool IsReachable(Uri url) => !url.IsLoopback;
}
