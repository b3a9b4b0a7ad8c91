namespace Concord.Settings;

/// <summary>
/// TLS for one kind of port: that for clients or that for members. All files are PEM, and can be replaced while the
/// server runs.
/// </summary>
public sealed record TlsOptions
{
    /// <summary>
    /// The file with the server's certificate, and the intermediate ones after it. If it is empty, there is no TLS,
    /// unless <see cref="AutoTls"/> is set.
    /// </summary>
    public string CertFile { get; init; } = "";

    public string KeyFile { get; init; } = "";

    /// <summary>
    /// The authorities that issue the certificates of clients or members. As in etcd, these must then show a
    /// certificate.
    /// </summary>
    public string TrustedCaFile { get; init; } = "";

    /// <summary>A list of revoked certificates, in PEM or DER.</summary>
    public string CrlFile { get; init; } = "";

    /// <summary>
    /// Clients or members must show a certificate. The common name of a client is its user if a request names none.
    /// </summary>
    public bool ClientCertAuth { get; init; }

    /// <summary>The certificates must have one of these common names. Empty: any.</summary>
    public IReadOnlyList<string> AllowedNames { get; init; } = [];

    /// <summary>The certificates must be valid for one of these hosts. Empty: any.</summary>
    public IReadOnlyList<string> AllowedHostnames { get; init; } = [];

    /// <summary>
    /// The server makes its own certificate. The connection is then encrypted, but nobody can verify the server.
    /// </summary>
    public bool AutoTls { get; init; }

    public bool IsOn => CertFile.Length > 0 || AutoTls;

    public bool DemandsCertificate => ClientCertAuth || TrustedCaFile.Length > 0;
}
