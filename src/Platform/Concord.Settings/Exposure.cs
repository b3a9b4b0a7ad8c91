using System.Net;

namespace Concord.Settings;

/// <summary>The addresses that other hosts can reach without protection, and what anybody can do there.</summary>
public static class Exposure
{
    /// <param name="isAccessChecked">Access control is on.</param>
    public static IEnumerable<OptionProblem> Find(ServerOptions options, bool isAccessChecked) =>
        [.. OfAddresses(options), .. isAccessChecked ? [] : OfMissingUsers(options)];

    /// <summary>The result that follows from the options alone.</summary>
    public static IEnumerable<OptionProblem> OfAddresses(ServerOptions options) =>
        [.. OfClearText(options), .. OfPeers(options)];

    /// <summary>
    /// The addresses for clients that may serve only while access control is on. The port for metrics is not among
    /// them: it has no data, and never asks for a user.
    /// </summary>
    public static IEnumerable<Uri> NeedingUsers(ServerOptions options) =>
        ClientListeners(options).SelectMany(static one => one.Urls).Where(url => NeedsUsers(url, options));

    /// <inheritdoc cref="NeedingUsers"/>
    public static bool NeedsUsers(Uri url, ServerOptions options) =>
        !options.AllowsAnonymous && IsOpenForAll(url, options);

    /// <summary>The addresses for clients without TLS. A proxy or a mesh may add it, so they are allowed.</summary>
    public static IEnumerable<OptionProblem> OfClearText(ServerOptions options)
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
    }

    /// <summary>The addresses for other members and agents. Access control does not protect them.</summary>
    public static IEnumerable<OptionProblem> OfPeers(ServerOptions options)
    {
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
        foreach (var (flag, urls, harm) in ClientListeners(options))
        {
            if (urls.FirstOrDefault(url => IsOpenForAll(url, options)) is { } open)
            {
                yield return new(
                    flag,
                    $"{UrlText.Of(open)} is open to other hosts and access control is off: "
                        + $"anybody who connects can {harm}"
                );
            }
        }
    }

    /// <summary>
    /// An address where clients of other hosts can read and change everything while access control is off, or null.
    /// </summary>
    public static Uri? OpenForAll(ServerOptions options) =>
        options.ListenClientUrls.FirstOrDefault(url => IsOpenForAll(url, options));

    private static IEnumerable<(string Flag, IReadOnlyList<Uri> Urls, string Harm)> ClientListeners(
        ServerOptions options
    ) =>
        [
            ("--listen-client-urls", options.ListenClientUrls, "read and change everything"),
            ("--listen-redis-urls", options.ListenRedisUrls, "read all published settings"),
            .. options.Compatible.Listeners.Select(static one => (one.Flag, one.Urls, "use this API")),
        ];

    private static bool IsOpenForAll(Uri url, ServerOptions options) =>
        IsReachable(url)
        && !(url.Scheme is "https" or ServerOptions.SecureRedisScheme && options.ClientTls.DemandsCertificate);

    private static bool IsReachable(Uri url) => !url.IsLoopback;
}
