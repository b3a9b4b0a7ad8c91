using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Shared.Certificates;

namespace Concord.Gateway.Hosting;

/// <summary>
/// The certificate for <c>https://</c>, with the intermediate certificates of its file. Certificates are renewed while
/// the gateway runs, so the files are read again when a connection begins, at most once a second. If new files cannot
/// be used, the former certificate stays in use.
/// </summary>
internal sealed class GatewayCertificate
{
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly string _file;
    private readonly string _keyFile;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Lock _checking = new();
    private long _checkedAt;
    private (string Certificates, string Key) _seen;
    private string? _problem;
    private volatile SslStreamCertificateContext _current;

    /// <exception cref="CryptographicException">The files hold no certificate with its key.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public GatewayCertificate(string file, string keyFile, TimeProvider time, ILogger log)
    {
        (_file, _keyFile, _time, _log) = (file, keyFile, time, log);
        _checkedAt = time.GetTimestamp();
        _seen = Read();
        _current = Parse(_seen);
    }

    public SslStreamCertificateContext Current
    {
        get
        {
            if (_time.GetElapsedTime(Volatile.Read(ref _checkedAt)) >= CheckInterval && _checking.TryEnter())
            {
                // Other connections use the current certificate.
                try
                {
                    Check();
                    Volatile.Write(ref _checkedAt, _time.GetTimestamp());
                }
                finally
                {
                    _checking.Exit();
                }
            }

            return _current;
        }
    }

    private void Check()
    {
        try
        {
            var files = Read();
            if (files == _seen)
            {
                return;
            }

            _seen = files;
            _current = Parse(files);
            _problem = null;
            GatewayLog.CertificateRenewed(_log, _file, _current.TargetCertificate.NotAfter);
        }
        catch (Exception error)
            when (error is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            if (_problem != error.Message)
            {
                _problem = error.Message;
                GatewayLog.CertificateNotRenewed(_log, _file, error.Message);
            }
        }
    }

    private (string Certificates, string Key) Read() => (File.ReadAllText(_file), File.ReadAllText(_keyFile));

    private SslStreamCertificateContext Parse((string Certificates, string Key) files)
    {
        X509Certificate2Collection others = [];
        others.ImportFromPem(files.Certificates);
        if (others.Count == 0)
        {
            throw new CryptographicException($"--cert-file '{_file}' holds no certificate (PEM).");
        }

        // The first one is the gateway's own.
        others.RemoveAt(0);
        return SslStreamCertificateContext.Create(
            TlsKeys.ForHandshakes(X509Certificate2.CreateFromPem(files.Certificates, files.Key)),
            others,
            offline: true
        );
    }
}
