using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Protocol;
using Concord.Shared.Certificates;

namespace Concord.Connectors;

/// <summary>
/// TLS to a store, with errors that name the cause. In TLS 1.3, a store refuses a client certificate after the client's
/// handshake has ended. So each failure before the first answer counts as one of TLS.
/// </summary>
internal sealed class StoreTlsStream : SslStream
{
    private readonly (string Host, int Port) _server;
    private readonly string _option;
    private readonly TlsFiles _files;
    private MirrorException? _distrust;
    private bool _isTrusted;
    private bool _lacksCertificate;
    private volatile bool _hasAnswered;

    private StoreTlsStream(Stream inner, (string Host, int Port) server, string option, TlsFiles files)
        : base(inner) => (_server, _option, _files) = (server, option, files);

    /// <summary>Why the connection has ended between the handshake and the first answer.</summary>
    public MirrorException? Failure { get; private set; }

    private string Name => StoreUrl.Show([_server]);

    /// <param name="stream">It is closed after a failure.</param>
    /// <param name="named">The servers in the store's address.</param>
    /// <exception cref="MirrorException">The handshake has failed.</exception>
    public static async Task<StoreTlsStream> OpenAsync(
        Stream stream,
        (string Host, int Port) server,
        IReadOnlyList<(string Host, int Port)> named,
        StoreTls tls,
        CancellationToken cancellation,
        bool isHttp2 = false
    )
    {
        try
        {
            var secure = new StoreTlsStream(stream, server, tls.Option, tls.ReadFor(named));
            stream = secure;

            // Redis announces its nodes by IP address, while their certificates usually have the name of the service.
            var aliases = named.Contains(server) ? [] : named.Select(static one => one.Host);
            await secure.HandshakeAsync(aliases, isHttp2, cancellation).ConfigureAwait(false);
            return secure;
        }
        catch
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _hasAnswered ? base.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        _hasAnswered ? base.WriteAsync(buffer, cancellationToken) : WriteFirstAsync(buffer, cancellationToken);

    private async Task HandshakeAsync(IEnumerable<string> aliases, bool isHttp2, CancellationToken cancellation)
    {
        var options = OutgoingHttp.Tls();
        options.TargetHost = _server.Host;
        options.ApplicationProtocols = isHttp2 ? [SslApplicationProtocol.Http2] : null;

        // A resumed session has the identity of an earlier connection, which may have been the engine's.
        options.AllowTlsResume = false;
        options.ClientCertificateContext = _files.Identity;
        if (_files.Identity is null)
        {
            // .NET also calls this before the handshake, when it has no certificate of the store.
            options.LocalCertificateSelectionCallback = (_, _, _, remote, _) =>
            {
                _lacksCertificate |= remote is not null;
                return null!;
            };
        }

        if (_files.Authorities is { } authorities)
        {
            options.CertificateChainPolicy!.TrustMode = X509ChainTrustMode.CustomRootTrust;
            options.CertificateChainPolicy.CustomTrustStore.AddRange(authorities);
        }

        options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            _distrust = Verify(certificate as X509Certificate2, chain, errors, aliases);
            _isTrusted = _distrust is null;
            return _isTrusted;
        };
        try
        {
            await AuthenticateAsClientAsync(options, cancellation).ConfigureAwait(false);
        }
        catch (CryptographicException error)
        {
            throw new MirrorException($"The TLS certificate of {Name} is malformed.", "Issue a new one.", error);
        }
        catch (Exception error) when (error is AuthenticationException or IOException)
        {
            throw _distrust ?? Explain(error);
        }
    }

    private MirrorException? Verify(
        X509Certificate2? certificate,
        X509Chain? chain,
        SslPolicyErrors errors,
        IEnumerable<string> aliases
    )
    {
        if (
            certificate is null
            || (
                errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
                && !TrustedAuthorities.VouchFor(chain, _files.Authorities)
            )
        )
        {
            var reasons = (chain?.ChainStatus ?? []).Select(static one => one.StatusInformation.Trim()).Distinct();
            return new(
                $"The TLS certificate of {Name} is not trusted: {string.Join("; ", reasons)}.",
                certificate?.NotAfter < DateTime.Now
                    ? "Renew the store's certificate."
                    : $"Put its certificate authority into DIR/ca.crt, and pass {_option} DIR."
            );
        }

        return
            errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
            && !aliases.Any(host =>
                Uri.CheckHostName(host) != UriHostNameType.Unknown && certificate.MatchesHostname(host)
            )
            ? new(
                $"The TLS certificate of {Name} is not valid for the name '{_server.Host}'.",
                $"Use a name that it has, such as '{certificate.GetNameInfo(X509NameType.DnsName, forIssuer: false)}'."
            )
            : null;
    }

    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            var count = await base.ReadAsync(buffer, cancellation).ConfigureAwait(false);
            _hasAnswered = count > 0;
            return count > 0 || buffer.IsEmpty ? count : throw new EndOfStreamException("it was closed");
        }
        catch (Exception error) when (error is AuthenticationException or IOException)
        {
            throw Failure = Explain(error);
        }
    }

    private async ValueTask WriteFirstAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            await base.WriteAsync(buffer, cancellation).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The store has closed the connection. The read that follows fails too, and gets the alert with the reason.
        }
    }

    private MirrorException Explain(Exception error)
    {
        var reason = error.GetBaseException().Message.Split("::")[^1].TrimEnd('.');

        // Without an alert, the store may only be starting or stopping.
        var isRefusal = error is AuthenticationException || reason.Contains("alert", StringComparison.Ordinal);
        var concernsCertificate =
            _isTrusted
            || reason.Contains("certificate", StringComparison.Ordinal)
            || reason.Contains("unknown ca", StringComparison.Ordinal);
        var remedy = _files.Identity?.TargetCertificate switch
        {
            null when _lacksCertificate =>
                $"It asks for a client certificate. Put tls.crt and tls.key into a directory, and pass {_option} DIR.",
            { } own when own.NotAfter < DateTime.Now => $"The client certificate of {_option} has expired. Renew it.",
            { } own when concernsCertificate =>
                $"Check that it accepts the client certificate of {_option}, which '{own.Issuer}' has issued.",
            _ => "Check that this is its TLS port. redis://, etcd:// and zookeeper:// connect without TLS.",
        };
        return new($"The TLS connection to {Name} has failed: {reason}.", remedy, error) { IsTransient = !isRefusal };
    }
}
