using System.Runtime.InteropServices;
using System.Text;

namespace Concord.Transport;

/// <summary>
/// Ends the process with a documented exit code after an unhandled error on any thread, or when the memory is used up.
/// All acknowledged writes are on the disk by then, so nothing has to be saved.
/// </summary>
/// <remarks>
/// Without memory hardly any code runs. The web server and tasks catch the error like any other, and the process would
/// look alive and do nothing. So the process ends at the first such error if the heap is full. Otherwise it ends
/// at a second such error within ten seconds. An await throws the same error again, so that counts too.
/// </remarks>
public static partial class FatalErrorHandler
{
    public const int BugCode = 5;
    public const int OutOfMemoryCode = 8;

    /// <summary>This memory is freed before the last message is written, because that needs some memory too.</summary>
    private const int ReserveBytes = 1 << 20;

    /// <summary>The garbage collector fails a little below the limit.</summary>
    private const double FullShare = 0.8;

    /// <summary>A second error within this time ends the process.</summary>
    private static readonly TimeSpan Together = TimeSpan.FromSeconds(10);

    private static string _program = "";
    private static string _remedy = "";
    private static byte[] _shortMessage = [];
    private static byte[]? _reserve;
    private static int _endingThread;

    // This reference keeps the timer from being collected.
    private static Timer? _deadline;
    private static long _lastFailure = long.MinValue;

    /// <summary>How many calls of <see cref="OnOutOfMemory"/> this thread is in.</summary>
    [ThreadStatic]
    private static int _depth;

    /// <summary>Starts to handle errors of this process. Call it once.</summary>
    /// <param name="remedy">What an operator can do if the memory is used up.</param>
    public static void Watch(string program, string remedy = "Give it more memory.")
    {
        (_program, _remedy) = (program, remedy);
        _shortMessage = Encoding.UTF8.GetBytes($"{program} ends with exit code 8: its memory is used up.\n");
        _reserve = GC.AllocateUninitializedArray<byte>(ReserveBytes);
        AppDomain.CurrentDomain.FirstChanceException += static (_, raised) =>
        {
            if (raised.Exception is OutOfMemoryException and not InsufficientMemoryException)
            {
                OnOutOfMemory(raised.Exception);
            }
        };
        AppDomain.CurrentDomain.UnhandledException += static (_, raised) =>
        {
            if (
                (raised.ExceptionObject as Exception)?.GetBaseException() is OutOfMemoryException cause
                && IsAboutThread(cause)
            )
            {
                End(
                    OutOfMemoryCode,
                    $"{_program} ends with exit code {OutOfMemoryCode}: it cannot start a thread. Raise its limits "
                        + "for threads (TasksMax, ulimit -u, the container's pids limit) and open files (ulimit -n).\n"
                );
            }

            if (raised.ExceptionObject is OutOfMemoryException)
            {
                EndForMemory();
            }

            End(
                BugCode,
                $"{_program} ends with exit code {BugCode} because of a bug in the program. "
                    + $"Please report it:\n{raised.ExceptionObject}\n"
            );
        };
    }

    /// <summary>Gives the process this time to end by itself.</summary>
    public static void Within(TimeSpan time, int code) =>
        _deadline = new Timer(
            _ =>
                End(
                    code,
                    $"{_program} ends with exit code {code}: "
                        + $"it could not shut down gracefully within {time.TotalSeconds:0} seconds.\n"
                ),
            null,
            time,
            Timeout.InfiniteTimeSpan
        );

    /// <summary>
    /// The checks and the last message need memory too. If they fail, the runtime calls this method again, and would do
    /// so until the stack overflows.
    /// </summary>
    private static void OnOutOfMemory(Exception error)
    {
        try
        {
            if (++_depth > 2)
            {
                WriteWithoutMemory(_shortMessage);
                Exit(OutOfMemoryCode);
            }

            if (_depth > 1 || (!IsAboutThread(error) && IsHeapFull()))
            {
                EndForMemory();
            }
        }
        finally
        {
            _depth--;
        }
    }

    /// <summary>The runtime throws the same error if the system has no more threads or file descriptors.</summary>
    private static bool IsAboutThread(Exception error) =>
        error.StackTrace?.Contains("System.Threading.Thread.StartCore", StringComparison.Ordinal) == true;

    private static bool IsHeapFull()
    {
        var now = Environment.TickCount64;
        var last = Interlocked.Exchange(ref _lastFailure, now);
        var memory = GC.GetGCMemoryInfo();
        return memory.HeapSizeBytes >= FullShare * memory.TotalAvailableMemoryBytes
            || (last != long.MinValue && now - last < Together.TotalMilliseconds);
    }

    private static void EndForMemory()
    {
        Volatile.Write(ref _reserve, null);
        var memory = GC.GetGCMemoryInfo();
        End(
            OutOfMemoryCode,
            $"{_program} ends with exit code {OutOfMemoryCode}: "
                + $"its memory is used up ({memory.HeapSizeBytes} of {memory.TotalAvailableMemoryBytes} bytes). "
                + $"{_remedy}\n"
        );
    }

    private static void End(int code, string reason)
    {
        var thread = Environment.CurrentManagedThreadId;
        if (Interlocked.CompareExchange(ref _endingThread, thread, 0) is not 0 and var ending && ending != thread)
        {
            // Another thread is ending the process. This one must not continue.
            Thread.Sleep(Timeout.Infinite);
        }

        using (var error = Console.OpenStandardError())
        {
            error.Write(Encoding.UTF8.GetBytes(reason));
        }

        Exit(code);
    }

    /// <summary>Writes to standard error. A stream would have to be allocated first.</summary>
    private static void WriteWithoutMemory(ReadOnlySpan<byte> text)
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = Write(descriptor: 2, text, text.Length);
        }
    }

    private static void Exit(int code)
    {
        if (OperatingSystem.IsWindows())
        {
            Environment.Exit(code);
        }

        // Environment.Exit would wait for other threads, and these may wait for memory or for the thread that failed.
        ExitNow(code);
    }

    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void ExitNow(int code);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(int descriptor, ReadOnlySpan<byte> bytes, nint count);
}
