namespace Concord.Settings;

/// <summary>The names of the TLS flags for one kind of port, for error messages.</summary>
public sealed record TlsFlagNames(string Prefix, string CrlFile, string Urls)
{
    public static readonly TlsFlagNames Clients = new("--", "--client-crl-file", "--listen-client-urls");

    public static readonly TlsFlagNames Peers = new("--peer-", "--peer-crl-file", "--listen-peer-urls");

    public string CertFile => Prefix + "cert-file";

    public string KeyFile => Prefix + "key-file";

    public string TrustedCaFile => Prefix + "trusted-ca-file";

    public string ClientCertAuth => Prefix + "client-cert-auth";

    public string AutoTls => Prefix + "auto-tls";
}
