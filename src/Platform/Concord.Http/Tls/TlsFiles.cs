using Concord.Settings;

namespace Concord.Http.Tls;

/// <summary>
/// The certificates and keys of one kind of port. The files are read again when a connection begins, at most once a
/// second. Their content is compared, not their dates, so it does not matter how they are replaced. If a new file
/// cannot be used, this is logged once and the old one stays in use.
/// </summary>
internal sealed class TlsFiles
{
    /// <summary>
    /// To read some kilobytes costs less than a handshake, and one second is fast enough for an operator.
    /// </summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How often a certificate that the server has made itself is checked. It is replaced weeks before it expires.
    /// </summary>
    public static readonly TimeSpan RenewalInterval = TimeSpan.FromHours(1);

    /// <summary>
    /// If a certificate expires within this time at a start or a reload, somebody has forgotten to renew it.
    /// </summary>
    private static readonly TimeSpan ExpiryWarning = TimeSpan.FromDays(7);

    /// <summary>
    /// The time allowed between the replacement of two files. A script needs less, and a person with a wrong file does
    /// not wait long.
    /// </summary>
    private static readonly TimeSpan ExchangeTime = TimeSpan.FromSeconds(3);

    private readonly TlsOptions _options;
    private readonly TlsFlagNames _names;
    private readonly TlsLog _log;
    private readonly SelfSignedCertificate? _own;
    private readonly TimeProvider _time;
    private readonly Lock _checking = new();
    private long _checkedAt;
    private long _renewedAt;
    private TlsFile[] _seen;
    private string? _problem;
    private volatile TlsMaterial _current;

    /// <exception cref="TlsFilesException">A file cannot be read or has the wrong content.</exception>
    public TlsFiles(TlsOptions options, TlsFlagNames names, TlsLog log, SelfSignedCertificate? own, TimeProvider time)
    {
        _options = options;
        _names = names;
        _log = log;
        _own = own;
        _time = time;
        _renewedAt = time.GetTimestamp();
        _checkedAt = time.GetTimestamp();
        (_seen, _current) = Begin();
        Tell(_current);
    }

    public TlsMaterial Current
    {
        get
        {
            if (!IsDue)
            {
                return _current;
            }

            // After a quiet time, the present list may be much older than a second. A revoked client would get in by
            // opening several connections at once, if they did not wait for the check.
            if (!_checking.TryEnter(CheckWaitMax))
            {
                // The disk hangs. The next connections must not take a thread each to wait for it.
                Volatile.Write(ref _checkedAt, _time.GetTimestamp());
                return _current;
            }

            try
            {
                if (IsDue)
                {
                    Check();
                    Volatile.Write(ref _checkedAt, _time.GetTimestamp());
                }

                return _current;
            }
            finally
            {
                _checking.Exit();
            }
        }
    }

    /// <summary>How long a connection waits while another one checks the files. A check takes milliseconds.</summary>
    internal TimeSpan CheckWaitMax { get; init; } = TimeSpan.FromMilliseconds(250);

    private bool IsDue => _time.GetElapsedTime(Volatile.Read(ref _checkedAt)) >= CheckInterval;

    /// <summary>
    /// The server may start after one file was replaced and before the next one. The other files then follow soon.
    /// </summary>
    private (TlsFile[] Files, TlsMaterial Material) Begin()
    {
        while (true)
        {
            try
            {
                var files = Read();
                return (files, Parse(files));
            }
            catch (TlsFilesException) when (IsExchanged())
            {
                Thread.Sleep(100);
            }
        }
    }

    /// <summary>One of the files has just been written.</summary>
    private bool IsExchanged() =>
        new[] { _options.CertFile, _options.KeyFile, _options.TrustedCaFile, _options.CrlFile }.Any(file =>
            file.Length > 0 && (DateTime.UtcNow - File.GetLastWriteTimeUtc(file)).Duration() < ExchangeTime
        );

    private void Check()
    {
        try
        {
            Renew();
            var files = Read();
            if (files.Length == _seen.Length && files.Zip(_seen).All(pair => pair.First.HasSameContent(pair.Second)))
            {
                // The file may have been unreadable for a moment and is the same as before.
                return;
            }

            _seen = files;
            var material = Parse(files);

            // The garbage collector removes the old one, because handshakes may still use it.
            _current = material;
            _problem = null;
            Tell(material);
        }
        catch (Exception error) when (error is TlsFilesException or IOException or UnauthorizedAccessException)
        {
            if (error.Message != _problem)
            {
                _problem = error.Message;
                _log.NotReloaded(error.Message);
            }
        }
    }

    private void Renew()
    {
        if (_own is not null && _time.GetElapsedTime(_renewedAt) >= RenewalInterval)
        {
            _renewedAt = _time.GetTimestamp();
            _own.Ensure();
        }
    }

    private TlsFile[] Read() =>
        [
            .. new[]
            {
                TlsFile.Read(_names.CertFile, _options.CertFile),
                TlsFile.Read(_names.KeyFile, _options.KeyFile),
                TlsFile.Read(_names.TrustedCaFile, _options.TrustedCaFile),
                TlsFile.Read(_names.CrlFile, _options.CrlFile),
            }.OfType<TlsFile>(),
        ];

    private TlsMaterial Parse(TlsFile[] files) =>
        TlsMaterial.Of(
            files[0],
            files[1],
            files.FirstOrDefault(file => file.Flag == _names.TrustedCaFile),
            files.FirstOrDefault(file => file.Flag == _names.CrlFile)
        );

    private void Tell(TlsMaterial material)
    {
        var certificate = material.Certificate.TargetCertificate;
        var notAfter = certificate.NotAfter.ToUniversalTime();
        _log.Loaded(certificate.Subject, _options.CertFile, notAfter);
        var now = _time.GetUtcNow();
        if (notAfter < now.UtcDateTime + ExpiryWarning)
        {
            _log.Expiring(_options.CertFile, notAfter);
        }

        if (material.Revoked?.NextUpdate is { } next && next < now)
        {
            _log.OldRevocations(_options.CrlFile, next);
        }
    }
}
