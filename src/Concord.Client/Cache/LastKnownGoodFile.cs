using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Concord.Shared.Files;
using Microsoft.Extensions.Logging;

namespace Concord.Client.Cache;

/// <summary>
/// A file with the last known state, in the format of <see cref="ConfigCacheFormat"/>, replaced in one step. A damaged,
/// foreign or unreadable file is ignored with a warning, and a failed write is only a warning too: with a server,
/// everything works without this file.
/// </summary>
internal sealed class LastKnownGoodFile(
    string directory,
    string name,
    ILogger log,
    ConfigCacheProtector? protector = null
)
{
    /// <summary>Larger files are not read. The server's messages are much smaller.</summary>
    private const int BytesMax = 64 * 1024 * 1024;

    /// <summary>Where the file was last read or written: see <see cref="PrivateDirectory"/>.</summary>
    public string Path { get; private set; } = System.IO.Path.Combine(directory, name);

    /// <summary>Why the last read ignored the file. Null if it was valid or missing.</summary>
    public string? Problem { get; private set; }

    public bool IsEncrypted => protector is not null;

    /// <summary>Reads the file. False if there is no valid one.</summary>
    public bool TryRead([NotNullWhen(true)] out byte[]? content)
    {
        (content, Problem) = (null, null);
        try
        {
            if (!Directory.Exists(directory) || !File.Exists(Locate()))
            {
                return false;
            }

            if (new FileInfo(Path).Length > BytesMax)
            {
                return Ignore($"it is larger than {BytesMax} bytes");
            }

            if (
                !ConfigCacheFormat.TryUnwrap(
                    File.ReadAllBytes(Path),
                    out var payload,
                    out var isProtected,
                    out var damage
                )
            )
            {
                return Ignore(damage);
            }

            if (isProtected && protector is null)
            {
                return Ignore("it is encrypted and no protector is configured");
            }

            if (!isProtected && protector is not null)
            {
                return Ignore("it is not encrypted although a protector is configured");
            }

            content = protector is null ? payload : protector.Unprotect(payload);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return Ignore(error.Message);
        }
    }

    /// <summary>Replaces the file. A failure is logged; the service does not depend on it.</summary>
    public void Write(byte[] content)
    {
        try
        {
            var bytes = ConfigCacheFormat.Wrap(protector is null ? content : protector.Protect(content), IsEncrypted);
            LocalFiles.Replace(Locate(), file => file.Write(bytes));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            ClientLog.CacheNotWritten(log, Path, error.Message);
        }
    }

    /// <summary>Deletes the file, and logs why it is not written.</summary>
    public void Discard(string reason)
    {
        ClientLog.CacheNotWritten(log, Path, reason);
        Delete();
    }

    public void Delete() => LocalFiles.DeleteQuietly(Path);

    /// <summary>Logs why the file is not used. Always returns false.</summary>
    public bool Ignore(string reason)
    {
        Problem = reason;
        ClientLog.CacheIgnored(log, Path, reason);
        return false;
    }

    private string Locate() => Path = System.IO.Path.Combine(PrivateDirectory.Prepare(directory), name);
}
