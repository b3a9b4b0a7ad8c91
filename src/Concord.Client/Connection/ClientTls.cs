using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Shared.Certificates;

namespace Concord.Client.Connection;

/// <summary>
/// Secures new connections with the files from the options. It reads the files for each connection. The HTTP handler
/// reads its own settings only once per endpoint, so a client would stop working when its first certificate expires,
/// and some certificates are renewed every few hours.
/// </summary>
internal sealed class ClientTls(ConcordTlsOptions options)
{
    public static X509ChainPolicy PolicyOf(ConcordTlsOptions options, X509RevocationMode revocation) =>
        new() { RevocationMode = revocation, DisableCertificateDownloads = !options.DownloadIssuers };

    /// <exception cref="AuthenticationException">The server is not trusted, or a file cannot be used. The message names
    /// the file.</exception>
    public async ValueTask<Stream> SecureAsync(Stream stream, string host, CancellationToken stop)
    {
        var secure = new SslStream(stream, leaveInnerStreamOpen: false);
        try
        {
            await secure.AuthenticateAsClientAsync(HandshakeOptions(host), stop).ConfigureAwait(false);
            return secure;
        }
        catch
        {
            await secure.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private SslClientAuthenticationOptions HandshakeOptions(string host)
    {
        var handshake = new SslClientAuthenticationOptions
        {
            TargetHost = host,
            ApplicationProtocols = [SslApplicationProtocol.Http2],
            CertificateChainPolicy = PolicyOf(options, X509RevocationMode.NoCheck),
        };
        if (options.CertificateFile is { } file && options.KeyFile is { } keyFile)
        {
            // Read the chain first, because this shows whether the file contains a certificate at all.
            var chain = Read(file, nameof(options.CertificateFile));
            var certificate = ReadPair(file, keyFile);
            chain.RemoveAt(0);
            handshake.ClientCertificateContext = SslStreamCertificateContext.Create(certificate, chain, offline: true);
        }

        if (options.CaFile is { } authorities)
        {
            handshake.CertificateChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            var trusted = Read(authorities, nameof(options.CaFile));
            handshake.CertificateChainPolicy.CustomTrustStore.AddRange(trusted);
            if (trusted.Any(static authority => !TrustedAuthorities.IsRoot(authority)))
            {
                handshake.RemoteCertificateValidationCallback = (_, _, chain, errors) => Judge(chain, errors, trusted);
            }
        }
        else if (options.SkipVerification)
        {
            handshake.RemoteCertificateValidationCallback = (_, _, _, _) => options.SkipVerification;
        }

        return handshake;
    }

    /// <exception cref="AuthenticationException">The reason why the server is not trusted. With the result "false", the
    /// caller would only get a general message.</exception>
    private static bool Judge(X509Chain? chain, SslPolicyErrors errors, X509Certificate2Collection trusted)
    {
        if (
            errors == SslPolicyErrors.None
            || (errors == SslPolicyErrors.RemoteCertificateChainErrors && TrustedAuthorities.VouchFor(chain, trusted))
        )
        {
            return true;
        }

        var reasons = (chain?.ChainStatus ?? [])
            .Select(status => status.StatusInformation.Trim())
            .Where(text => text.Length > 0)
            .Distinct();
        throw new AuthenticationException(
            $"The server's certificate is not accepted ({errors}): {string.Join("; ", reasons)}"
        );
    }

    private static X509Certificate2Collection Read(string file, string option)
    {
        X509Certificate2Collection certificates = [];
        try
        {
            certificates.ImportFromPemFile(file);
        }
        catch (Exception error) when (error is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new AuthenticationException($"{option} '{file}' cannot be used: {error.Message}");
        }

        return certificates.Count > 0
            ? certificates
            : throw new AuthenticationException($"{option} '{file}' holds no certificate (PEM)");
    }

    private static X509Certificate2 ReadPair(string file, string keyFile)
    {
        try
        {
            return TlsKeys.ForHandshakes(X509Certificate2.CreateFromPemFile(file, keyFile));
        }
        catch (Exception error)
            when (error is CryptographicException or ArgumentException or IOException or UnauthorizedAccessException)
        {
            throw new AuthenticationException(
                $"KeyFile '{keyFile}' contains no unencrypted key that matches the certificate in '{file}': "
                    + $"{error.Message}"
            );
        }
    }
}
