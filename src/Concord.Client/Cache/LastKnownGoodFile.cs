using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;

namespace Concord.Client.Cache;

/// <summary>
/// A file with the last known state, in the format of <see cref="ConfigCacheFormat"/>, replaced in one step. A damaged,
/// foreign or unreadable file is ignored with a warning, and a failed write is only a warning too: with a server,
/// everything works without this file.
/// </summary>
internal sealed class LastKnownGoodFile(string path, ILogger log, ConfigCacheProtector? protector = null)
{
    /// <summary>Larger files are not read. The server's messages are much smaller.</summary>
    private const int BytesMax = 64 * 1024 * 1024;

    public string Path { get; } = path;

    /// <summary>Reads the file. False if there is no valid one.</summary>
    public bool TryRead([NotNullWhen(true)] out byte[]? content)
    {
        content = null;
        try
        {
            if (!File.Exists(Path))
            {
                return false;
            }

            if (DirectoryFault() is { } fault)
            {
                return Ignore(fault);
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
        var temporary =
            $"{Path}.{Environment.ProcessId}-{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(4))}.tmp";
        try
        {
            CreateDirectory();
            if (DirectoryFault() is { } fault)
            {
                ClientLog.CacheNotWritten(log, Path, fault);
                return;
            }

            Write(
                temporary,
                ConfigCacheFormat.Wrap(protector is null ? content : protector.Protect(content), protector is not null)
            );
            File.Move(temporary, Path, overwrite: true);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            ClientLog.CacheNotWritten(log, Path, error.Message);
            DeleteQuietly(temporary);
        }
    }

    /// <summary>Logs why the file is not used. Always returns false.</summary>
    public bool Ignore(string reason)
    {
        ClientLog.CacheIgnored(log, Path, reason);
        return false;
    }

    private static void Write(string path, byte[] content)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        using var file = new FileStream(path, options);
        file.Write(content);
        // The flush comes before the rename. Otherwise a crash may leave the new name with old or no content.
        file.Flush(flushToDisk: true);
    }

    private void CreateDirectory()
    {
        var directory = System.IO.Path.GetDirectoryName(Path)!;
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(directory);
        }
        else
        {
            Directory.CreateDirectory(
                directory,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
        }
    }

    /// <summary>If everybody may write to the directory, another user could place a configuration there.</summary>
    private string? DirectoryFault()
    {
        if (OperatingSystem.IsWindows())
        {
            return null;
        }

        var directory = System.IO.Path.GetDirectoryName(Path)!;
        var mode = File.GetUnixFileMode(directory);
        if ((mode & (UnixFileMode.GroupWrite | UnixFileMode.OtherWrite)) != 0)
        {
            return $"other users may write to {directory}: remove that permission or choose another directory";
        }
        // The directory belongs to this user if only its owner may write to it and this process can. This test fails
        // for a directory that another user has created.
        var probe = System.IO.Path.Combine(
            directory,
            $".{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8))}"
        );
        new FileStream(
            probe,
            new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                Options = FileOptions.DeleteOnClose,
            }
        ).Dispose();
        return null;
    }

    private static void DeleteQuietly(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // Only a small file is left, and the cause is already logged.
        }
    }
}
