using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Concord.Settings;
using Concord.Shared.Certificates;

namespace Concord.Http.Tls;

/// <summary>
/// TLS of one kind of port, as settings for each handshake: the certificate to present, and the certificates to accept.
/// Each handshake uses the files as they are then; existing connections are not affected.
/// </summary>
public sealed class TlsPort
{
    /// <summary>
    /// The cipher suites of TLS 1.3 are always allowed, as in etcd. A list for 1.2 must not switch 1.3 off.
    /// </summary>
    private static readonly TlsCipherSuite[] Suites13 =
    [
        TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_AES_128_GCM_SHA256,
    ];

    private readonly TlsFiles _files;
    private readonly TlsOptions _options;
    private readonly TlsLog _log;
    private readonly SslProtocols _protocols;
    private readonly CipherSuitesPolicy? _suites;

    /// <param name="options">The settings. They name files even if the server makes its certificate itself.</param>
    /// <param name="own">Given if the server makes its certificate itself.</param>
    /// <param name="server">Versions and cipher suites are the same for all ports.</param>
    /// <exception cref="TlsFilesException">A file cannot be read or does not hold what it must.</exception>
    public TlsPort(
        TlsOptions options,
        TlsFlagNames names,
        ServerOptions server,
        ILogger logger,
        SelfSignedCertificate? own = null,
        TimeProvider? time = null
    )
    {
        _log = new(logger);
        _options = options;
        _files = new(options, names, _log, own, time ?? TimeProvider.System);
        _protocols =
            (server.TlsMinVersion <= 2 ? SslProtocols.Tls12 : 0) | (server.TlsMaxVersion >= 3 ? SslProtocols.Tls13 : 0);
        if (server.CipherSuites.Count > 0 && OperatingSystem.IsLinux())
        {
            _suites = new(server.CipherSuites.Concat(Suites13));
        }
    }

    public bool DemandsCertificate => _options.DemandsCertificate;

    /// <summary>The end of the certificate in use, and of its authority if this port trusts that one.</summary>
    public (DateTimeOffset Certificate, DateTimeOffset? Authority) Expiry()
    {
        var material = _files.Current;
        X509Certificate2[] shown =
        [
            material.Certificate.TargetCertificate,
            .. material.Certificate.IntermediateCertificates,
        ];

        // While an authority is being replaced, the file may have two with one name.
        var issuers = material.Authorities?.Where(one => one.Subject == shown[^1].Issuer);
        return (shown.Min(static one => one.NotAfter), issuers?.Max(static one => (DateTime?)one.NotAfter));
    }

    /// <summary>The settings for the side that accepts the connection.</summary>
    /// <param name="address">The address of the client, for the log.</param>
    public SslServerAuthenticationOptions ForAccept(string address) => ForAccept(address, static _ => true);

    /// <inheritdoc cref="ForAccept(string)"/>
    /// <param name="address">The address of the client, for the log.</param>
    /// <param name="keep">Gets the memory of the client's certificates. It returns false if there is no room.</param>
    public SslServerAuthenticationOptions ForAccept(string address, Func<long, bool> keep)
    {
        var material = _files.Current;
        return new()
        {
            ServerCertificateContext = material.Certificate,
            EnabledSslProtocols = _protocols,
            CipherSuitesPolicy = _suites,
            ClientCertificateRequired = _options.DemandsCertificate,

            // A resumed session does not show the intermediate certificates again.
            AllowTlsResume = !_options.DemandsCertificate,
            CertificateChainPolicy = Policy(material),
            RemoteCertificateValidationCallback = Releasing(
                (certificate, chain, errors) =>
                    !_options.DemandsCertificate
                    || (
                        IsWelcome(material, address, certificate, chain, errors)
                        && keep(ShownCertificates.Bytes(certificate, chain))
                    )
            ),
        };
    }

    /// <summary>For the side that connects.</summary>
    public SslClientAuthenticationOptions ForConnect(string host)
    {
        var material = _files.Current;
        return new()
        {
            TargetHost = host,
            ClientCertificateContext = material.Certificate,
            EnabledSslProtocols = _protocols,
            CipherSuitesPolicy = _suites,
            CertificateChainPolicy = Policy(material),
            RemoteCertificateValidationCallback = Releasing(
                (certificate, chain, errors) =>
                    _options.AutoTls || IsWelcome(material, host, certificate, chain, errors)
            ),
        };
    }

    private static RemoteCertificateValidationCallback Releasing(
        Func<X509Certificate2?, X509Chain?, SslPolicyErrors, bool> accepts
    ) =>
        (_, certificate, chain, errors) =>
        {
            try
            {
                return accepts(certificate as X509Certificate2, chain, errors);
            }
            finally
            {
                ShownCertificates.Release(chain);
            }
        };

    private static X509ChainPolicy Policy(TlsMaterial material)
    {
        // Anybody can show a certificate that names an address for its issuer. The server must not connect there.
        var policy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        if (material.Authorities is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(material.Authorities);
        }

        return policy;
    }

    private bool IsWelcome(
        TlsMaterial material,
        string address,
        X509Certificate2? certificate,
        X509Chain? chain,
        SslPolicyErrors errors
    )
    {
        if (Objection(material, certificate, chain, errors) is not { } reason)
        {
            return true;
        }

        _log.Refused(address, certificate?.Subject ?? "none", reason);
        return false;
    }

    /// <summary>Why a certificate is not accepted, or null.</summary>
    private string? Objection(
        TlsMaterial material,
        X509Certificate2? certificate,
        X509Chain? chain,
        SslPolicyErrors errors
    )
    {
        if (certificate is null)
        {
            return "a certificate is required";
        }

        if (
            errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            && TrustedAuthorities.VouchFor(chain, material.Authorities)
        )
        {
            errors &= ~SslPolicyErrors.RemoteCertificateChainErrors;
        }

        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors))
        {
            var reasons = (chain?.ChainStatus ?? [])
                .Select(status => status.StatusInformation.Trim())
                .Where(text => text.Length > 0)
                .Distinct();

            // The chain does not report the dates of a last certificate whose issuer is missing.
            if (chain?.ChainElements is [_, .., { Certificate: var last }] && last.NotAfter < DateTime.Now)
            {
                reasons = reasons.Prepend($"its authority {last.Subject} has expired");
            }

            return $"it is not trusted: {string.Join("; ", reasons)}";
        }

        if (errors != SslPolicyErrors.None)
        {
            return "it is for another host";
        }

        if (
            material.Revoked?.FindIn(chain?.ChainElements.Select(one => one.Certificate).ToList() ?? [certificate]) is
            { } bad
        )
        {
            return $"{bad.Subject} is revoked";
        }

        var name = certificate.CommonName();
        if (_options.AllowedNames.Count > 0 && !_options.AllowedNames.Contains(name, StringComparer.Ordinal))
        {
            return $"its common name is not {string.Join(" or ", _options.AllowedNames)}";
        }

        return
            _options.AllowedHostnames.Count > 0
            && !_options.AllowedHostnames.Any(host =>
                certificate.MatchesHostname(host, allowWildcards: true, allowCommonName: false)
            )
            ? $"it is not for {string.Join(" or ", _options.AllowedHostnames)}"
            : null;
    }
}
