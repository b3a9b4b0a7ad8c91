using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Concord.Cli;

/// <summary>Starts other programs as a Unix shell does. On Windows, the system's own rules apply.</summary>
internal static partial class Launcher
{
    private const int NotFound = 2;
    private const int UnknownExecutableFormat = 8;
    private const int SigPipe = 13;
    private const int MayExecute = 1;

    /// <param name="mayBeLocal">A name that is not in PATH may be a program in the working directory.</param>
    /// <exception cref="Win32Exception">It cannot be started.</exception>
    public static Process Start(ProcessStartInfo start, bool mayBeLocal = false)
    {
        if (OperatingSystem.IsWindows())
        {
            return Process.Start(start)!;
        }

        // The runtime ignores SIGPIPE, and children would inherit that. A handler without an effect protects this
        // process just as well, and exec resets it. Managed code must not run in a handler.
        _ = SetHandler(SigPipe, NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "getpid"));
        start.FileName = Find(start) ?? (mayBeLocal ? start.FileName : throw new Win32Exception(NotFound));
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception error) when (error.NativeErrorCode == UnknownExecutableFormat)
        {
            // Like execvp(3), take it for a script without a "#!" line.
            start.ArgumentList.Insert(0, start.FileName);
            start.FileName = "/bin/sh";
            return Process.Start(start)!;
        }
    }

    /// <summary>.NET would prefer any file beside this program or in the working directory.</summary>
    private static string? Find(ProcessStartInfo start)
    {
        start.Environment.TryGetValue("PATH", out var path);
        var found = (start.FileName.Contains('/', StringComparison.Ordinal) ? "" : path ?? "/usr/bin:/bin")
            .Split(':')
            .Select(directory => Path.Combine(directory, start.FileName))
            .FirstOrDefault(static file => File.Exists(file) && Access(file, MayExecute) == 0);
        return found is null or ['/', ..] ? found : Path.Combine(Environment.CurrentDirectory, found);
    }

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetHandler(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "access", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Access(string path, int mode);
}
