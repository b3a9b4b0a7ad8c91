using System.Security.Cryptography.X509Certificates;

namespace Concord.Shared.Certificates;

/// <summary>
/// A key from PEM text exists only in this process, and the TLS of Windows refuses such keys (dotnet/runtime issue
/// 23749). An import puts the key into a file of the system until the certificate is disposed.
/// </summary>
internal sealed class TlsKeys : IDisposable
{
    private static readonly TlsKeys? OfProcess = OperatingSystem.IsWindows() ? UntilExit() : null;

    private readonly List<X509Certificate2> _imported = [];

    /// <summary>Takes ownership of the certificate. The caller must not dispose the result.</summary>
    public static X509Certificate2 ForHandshakes(X509Certificate2 certificate) =>
        OfProcess?.Import(certificate, DateTime.Now) ?? certificate;

    /// <summary>Imports each certificate once, because a client reads its files for every connection.</summary>
    public X509Certificate2 Import(X509Certificate2 certificate, DateTime localNow)
    {
        using var given = certificate;
        lock (_imported)
        {
            if (_imported.Find(one => one.RawDataMemory.Span.SequenceEqual(given.RawDataMemory.Span)) is { } known)
            {
                return known;
            }

            // A port may still show an expired certificate, so the finalizer frees it.
            _imported.RemoveAll(one => one.NotAfter < localNow);
            _imported.Add(X509CertificateLoader.LoadPkcs12(given.Export(X509ContentType.Pkcs12), password: null));
            return _imported[^1];
        }
    }

    public void Dispose()
    {
        lock (_imported)
        {
            _imported.ForEach(static one => one.Dispose());
            _imported.Clear();
        }
    }

    private static TlsKeys UntilExit()
    {
        // Finalizers do not run at the end of a process, so each run would leave a file behind.
        var keys = new TlsKeys();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => keys.Dispose();
        return keys;
    }
}
