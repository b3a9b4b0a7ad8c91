using Concord.Settings;

namespace Concord.Http.Tls;

/// <summary>The TLS of both kinds of ports, according to the settings. Null means no TLS.</summary>
public static class ServerTls
{
    private const string Directory = "tls";

    /// <exception cref="TlsFilesException">A file cannot be read or has the wrong content.</exception>
    public static TlsPort? ForClients(ServerOptions options, ILoggerFactory logging) =>
        Create(
            options,
            options.ClientTls,
            TlsFlagNames.Clients,
            "client",
            options
                .ListenClientUrls.Concat(options.AdvertiseClientUrls)
                .Concat(options.ListenRedisUrls)
                .Concat(options.Compatible.Listeners.SelectMany(static one => one.Urls)),
            logging
        );

    /// <exception cref="TlsFilesException">A file cannot be read or has the wrong content.</exception>
    public static TlsPort? ForPeers(ServerOptions options, ILoggerFactory logging) =>
        Create(
            options,
            options.PeerTls,
            TlsFlagNames.Peers,
            "peer",
            options.ListenPeerUrls.Concat(options.InitialAdvertisePeerUrls),
            logging
        );

    private static TlsPort? Create(
        ServerOptions options,
        TlsOptions tls,
        TlsFlagNames names,
        string kind,
        IEnumerable<Uri> urls,
        ILoggerFactory logging
    )
    {
        var logger = logging.CreateLogger<TlsPort>();
        SelfSignedCertificate? own = null;
        if (tls.AutoTls)
        {
            var directory = Path.Combine(options.DataDir, Directory);
            try
            {
                own = new(
                    directory,
                    kind,
                    urls,
                    options.SelfSignedCertValidity,
                    new TlsLog(logger),
                    TimeProvider.System
                );
                own.Ensure();
                tls = tls with { CertFile = own.CertificateFile, KeyFile = own.KeyFile };
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                throw new TlsFilesException(names.AutoTls, directory, error.Message);
            }
        }

        return tls.IsOn ? new(tls, names, options, logger, own) : null;
    }
}
