using System.Runtime.InteropServices;

namespace Concord.Storage;

/// <summary>Turns errors of the operating system into <see cref="DiskException"/>.</summary>
internal static class DiskErrors
{
    private const int NoSpace = 28;
    private const int QuotaExceededLinux = 122;
    private const int QuotaExceededMac = 69;
    private const int WouldBlockLinux = 11;
    private const int WouldBlockMac = 35;
    private const int WindowsSharingViolation = unchecked((int)0x80070020);
    private const int WindowsHandleDiskFull = unchecked((int)0x80070027);
    private const int WindowsDiskFull = unchecked((int)0x80070070);

    public static DiskException From(string operation, string path, Exception error) =>
        Of(IsFull(error.HResult), $"Could not {operation} '{path}': {error.Message}", error);

    public static DiskException From(string operation, string path, int errorNumber) =>
        Of(
            IsFull(errorNumber),
            $"Could not {operation} '{path}': {Marshal.GetPInvokeErrorMessage(errorNumber)}.",
            null
        );

    /// <summary>A failed flush cannot be repeated, whatever the reason. See <see cref="IDiskFile.Flush"/>.</summary>
    public static DiskException FailedFlush(string operation, string path, int errorNumber) =>
        new($"Could not {operation} '{path}': {Marshal.GetPInvokeErrorMessage(errorNumber)}.")
        {
            LacksRoom = IsFull(errorNumber),
        };

    public static DiskException FailedFlush(string path, IOException error) =>
        new($"Could not flush '{path}': {error.Message}", error) { LacksRoom = IsFull(error.HResult) };

    /// <summary>Whether a file could not be opened because another process has locked it.</summary>
    public static bool IsLocked(IOException error) =>
        error.HResult
        == (
            OperatingSystem.IsWindows() ? WindowsSharingViolation
            : OperatingSystem.IsLinux() ? WouldBlockLinux
            : WouldBlockMac
        );

    /// <summary>Whether the cause of an exception lies outside this program.</summary>
    public static bool IsEnvironmental(Exception error) => error is IOException or UnauthorizedAccessException;

    private static DiskException Of(bool full, string message, Exception? inner) =>
        full ? new DiskFullException(message, inner) : new DiskException(message, inner);

    // On Unix the HResult of an IOException is the error number.
    private static bool IsFull(int code) =>
        OperatingSystem.IsWindows()
            ? code is WindowsDiskFull or WindowsHandleDiskFull
            : code == NoSpace || code == (OperatingSystem.IsMacOS() ? QuotaExceededMac : QuotaExceededLinux);
}
