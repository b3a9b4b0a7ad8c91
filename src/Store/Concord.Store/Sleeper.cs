using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Concord.Store;

/// <summary>
/// Lets one thread sleep until another one has work for it. The thread looks for work and calls <see cref="Prepare"/>
/// while it holds the lock of that work. Then it leaves the lock and calls <see cref="Sleep"/>. The other thread adds
/// work, leaves the lock and calls <see cref="Wake"/>.
/// </summary>
/// <remarks>
/// A thread that .NET wakes needs up to three locks that the waking thread still holds. Linux often runs both threads
/// on the same processor, and they then switch back and forth for each lock. Linux's own futex needs no lock.
/// </remarks>
/// <param name="usesFutex">Tests also check the way of the other systems.</param>
internal sealed partial class Sleeper(bool usesFutex)
{
    private const int Awake = 0;
    private const int Asleep = 1;

    /// <summary>FUTEX_WAIT_PRIVATE. It returns at once if the state is not the given one.</summary>
    private const int FutexWait = 128;

    /// <summary>FUTEX_WAKE_PRIVATE.</summary>
    private const int FutexWake = 129;

    /// <summary>The number of the system call depends on the processor. It is 0 where it is not used.</summary>
    private static readonly int Futex = !OperatingSystem.IsLinux()
        ? 0
        : RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 202,
            Architecture.Arm64 => 98,
            _ => 0,
        };

    private readonly object? _monitor = usesFutex && Futex != 0 ? null : new();
    private int _state;

    public Sleeper()
        : this(usesFutex: true) { }

    /// <summary>A <see cref="Wake"/> after this call ends the next sleep, even if that has not begun yet.</summary>
    public void Prepare() => Volatile.Write(ref _state, Asleep);

    /// <summary>Returns false if the time has passed. After true, there may still be no work.</summary>
    /// <param name="timeLimit">Null for no limit.</param>
    public bool Sleep(TimeSpan? timeLimit = null)
    {
        // A signal can end a wait early.
        var (began, left) = (Stopwatch.GetTimestamp(), timeLimit);
        while (Volatile.Read(ref _state) == Asleep && (left is null || left > TimeSpan.Zero))
        {
            Wait(left);
            left = timeLimit - Stopwatch.GetElapsedTime(began);
        }

        return Interlocked.Exchange(ref _state, Awake) == Awake;
    }

    /// <summary>It has no effect if the thread is awake.</summary>
    public void Wake()
    {
        if (Interlocked.Exchange(ref _state, Awake) == Awake)
        {
            return;
        }

        if (_monitor is null)
        {
            _ = syscall(Futex, ref _state, FutexWake, 1, []);
            return;
        }

        lock (_monitor)
        {
            Monitor.Pulse(_monitor);
        }
    }

    private void Wait(TimeSpan? timeLimit)
    {
        if (_monitor is null)
        {
            // The call pins the state, so the waking thread finds it at the same address. Its errors only say that the
            // state has changed, that the time has passed or that a signal has arrived.
            var (seconds, ticks) = Math.DivRem(timeLimit?.Ticks ?? 0, TimeSpan.TicksPerSecond);
            ReadOnlySpan<long> time = [seconds, ticks * TimeSpan.NanosecondsPerTick];
            _ = syscall(Futex, ref _state, FutexWait, Asleep, timeLimit is null ? [] : time);
            return;
        }

        lock (_monitor)
        {
            if (Volatile.Read(ref _state) == Asleep)
            {
                // A part of a millisecond would count as no time.
                var milliseconds = Math.Ceiling(timeLimit?.TotalMilliseconds ?? Timeout.Infinite);
                Monitor.Wait(_monitor, (int)Math.Min(milliseconds, int.MaxValue));
            }
        }
    }

    /// <param name="timeLimit">Seconds and nanoseconds. An empty span is a null pointer, which means no limit.</param>
    [LibraryImport("libc")]
    private static partial nint syscall(
        nint number,
        ref int state,
        nint operation,
        nint value,
        ReadOnlySpan<long> timeLimit
    );
}
