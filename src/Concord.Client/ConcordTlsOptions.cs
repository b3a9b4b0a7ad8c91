namespace Concord.Client;

/// <summary>
/// Certificates for https endpoints. The files are in PEM format and are read for every connection, so they can be
/// replaced at any time. Without these options, the system's authorities are trusted.
/// </summary>
public sealed record ConcordTlsOptions
{
    /// <summary>
    /// The environment variable for <see cref="CaFile"/>. The command-line tool and the configuration source read it.
    /// </summary>
    internal const string CaFileVariable = "CONCORD_CACERT";

    /// <inheritdoc cref="CaFileVariable"/>
    internal const string CertificateFileVariable = "CONCORD_CERT";

    /// <inheritdoc cref="CaFileVariable"/>
    internal const string KeyFileVariable = "CONCORD_KEY";

    /// <inheritdoc cref="CaFileVariable"/>
    internal const string SkipVerificationVariable = "CONCORD_INSECURE_SKIP_TLS_VERIFY";

    /// <summary>The certificate authorities that the client trusts. Null: those of the system.</summary>
    public string? CaFile { get; init; }

    /// <summary>The client certificate, followed by intermediate ones if there are any. Null: none.</summary>
    public string? CertificateFile { get; init; }

    /// <summary>The key of that certificate, without a password.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Accept any certificate. For servers with self-signed certificates on a trusted network.</summary>
    public bool SkipVerification { get; init; }

    /// <summary>
    /// Download missing intermediate certificates from the address in the server's certificate, as .NET does by
    /// default. That happens before the certificate is trusted, so whoever answers at an endpoint can make the client
    /// load up to 100 MB. Switch it off if the servers send their intermediate certificates.
    /// </summary>
    public bool DownloadIssuers { get; init; } = true;

    internal bool IsSet => CaFile is not null || CertificateFile is not null || KeyFile is not null || SkipVerification;

    internal IEnumerable<string> Faults()
    {
        if (CertificateFile is null != KeyFile is null)
        {
            yield return CertificateFile is null
                ? $"{nameof(KeyFile)} is set without {nameof(CertificateFile)}: set both."
                : $"{nameof(CertificateFile)} is set without {nameof(KeyFile)}: set both.";
        }

        if (CaFile is not null && SkipVerification)
        {
            yield return $"{nameof(SkipVerification)} makes {nameof(CaFile)} useless: set one of them.";
        }

        foreach (
            var (name, file) in new[]
            {
                (nameof(CaFile), CaFile),
                (nameof(CertificateFile), CertificateFile),
                (nameof(KeyFile), KeyFile),
            }
        )
        {
            if (file is not null && !File.Exists(file))
            {
                yield return $"{name} '{file}' does not exist: name a file with PEM text.";
            }
        }
    }
}
