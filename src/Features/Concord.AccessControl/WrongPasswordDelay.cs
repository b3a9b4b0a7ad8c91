using System.Diagnostics;
using Concord.Admission;

namespace Concord.AccessControl;

/// <summary>
/// Decides when a wrong password is answered. The time depends only on the address, the name, the number of wrong
/// attempts and the turn of the attempt. So it does not show whether a user exists, if all hashes cost the same.
/// </summary>
/// <remarks>
/// It uses the real clock, because it hides how long the processor takes. A wrong password keeps its place until the
/// time of its answer, also if its client has left. No task waits for that, so such clients leave little memory behind.
/// </remarks>
internal sealed class WrongPasswordDelay
{
    /// <summary>
    /// How many different passwords for one name from one address are checked at the same time. A user who knows the
    /// password sends one.
    /// </summary>
    private const int AtOnceMax = 16;

    /// <summary>
    /// The delay as a multiple of the time for one check. It is enough for a check that has to wait for a few others
    /// first.
    /// </summary>
    private const int ChecksUntilTold = 4;

    /// <summary>
    /// The time between two answers to wrong passwords, in the same unit. It is more than the checks themselves need,
    /// also on a machine that is busy with other things.
    /// </summary>
    private const int ChecksBetween = 4;

    /// <summary>After this many wrong answers the time between them has doubled, and so on.</summary>
    private const int WrongPerStep = 16;

    /// <summary>
    /// This gives one answer per second with the default cost. So guessing cannot succeed, and a person who mistypes
    /// notices nothing.
    /// </summary>
    private const int StepsMax = 4;

    private const int RememberedMax = 16_384;

    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();

    /// <summary>The checks in progress.</summary>
    private readonly Dictionary<(string Address, string Name), Attempts> _attempts = [];

    /// <summary>
    /// Strangers choose the names, so only their hashes are kept. Two names with one hash only make the delay longer.
    /// </summary>
    private readonly Recent<(string Address, int NameHash), Wrong> _wrong = new(
        RememberedMax,
        Remembered,
        TimeProvider.System
    );

    private sealed class Attempts
    {
        public int Count { get; set; }

        public TimeSpan LastTold { get; set; }
    }

    /// <param name="Told">The times of the newest answers, in order. These include all that still wait.</param>
    private sealed record Wrong(int Count, TimeSpan[] Told)
    {
        public static Wrong None { get; } = new(0, []);

        public IEnumerable<TimeSpan> Waiting => Told.Where(static told => told > Now);
    }

    /// <summary>The result of a check, and the earliest time at which a client may learn it.</summary>
    /// <param name="IsGood">Null if the check was refused.</param>
    /// <param name="Late">The check of a refused attempt. Another turn may still do it.</param>
    public readonly record struct Verdict(bool? IsGood, TimeSpan Told = default, Task<bool>? Late = null)
    {
        /// <exception cref="TooManySignInsException">The check was refused.</exception>
        public async Task<bool> WaitAsync(CancellationToken cancellation)
        {
            var told = UntilToldAsync(cancellation);
            if (
                Late is { } late
                && await Task.WhenAny(late, told).ConfigureAwait(false) == late
                && await late.ConfigureAwait(false)
            )
            {
                return true;
            }

            await told.ConfigureAwait(false);
            return IsGood ?? throw new TooManySignInsException();
        }

        private async Task UntilToldAsync(CancellationToken cancellation)
        {
            // A timer can end a little early, and the place must be free when the client gets its answer.
            while (Told - Now is var rest && rest > TimeSpan.Zero)
            {
                await Task.Delay(rest + TimeSpan.FromMilliseconds(1), cancellation).ConfigureAwait(false);
            }
        }
    }

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    /// <summary>Whether a further password for this name from this address would be refused.</summary>
    public bool IsFull(string address, string name)
    {
        var key = (address, name);
        lock (_lock)
        {
            return (_attempts.GetValueOrDefault(key)?.Count ?? 0) + WrongOf(key).Waiting.Count() >= AtOnceMax;
        }
    }

    /// <summary>Runs a check, and decides when its result may be told.</summary>
    /// <param name="typical">How long a check takes on this machine.</param>
    /// <exception cref="TooManySignInsException">There are too many passwords for this name from this
    /// address.</exception>
    public async Task<Verdict> RunAsync(
        string address,
        string name,
        TimeSpan typical,
        Func<PasswordQueue.Attempt<bool>> check
    )
    {
        var began = Now;
        var key = (address, name);
        Attempts attempts;
        lock (_lock)
        {
            if (IsFull(address, name))
            {
                throw new TooManySignInsException();
            }

            if (!_attempts.TryGetValue(key, out attempts!))
            {
                _attempts.Add(key, attempts = new() { LastTold = WrongOf(key).Waiting.LastOrDefault() });
            }

            attempts.Count++;
        }

        bool? isGood = null;
        Task<bool>? late = null;
        TimeSpan told;
        try
        {
            // A correct password need not wait for its turn. A wrong one must, as if its user did not exist.
            var attempt = check();
            if (await attempt.IsServedAsync().ConfigureAwait(false) && await attempt.Result.ConfigureAwait(false))
            {
                isGood = true;
            }
            else if (await attempt.Turn.ConfigureAwait(false))
            {
                isGood = false;
            }
            else
            {
                // A refusal counts too, because it tells that this is no remembered password.
                (late, began) = (attempt.Result, Now + PasswordQueue.RefusedWait);
            }
        }
        finally
        {
            lock (_lock)
            {
                told = isGood == true ? default : Tell(key, attempts, began, typical);
                if (--attempts.Count == 0)
                {
                    _attempts.Remove(key);
                }
            }
        }

        return new(isGood, told, late);
    }

    private static (string Address, int NameHash) IdOf((string Address, string Name) key) =>
        (key.Address, key.Name.GetHashCode(StringComparison.Ordinal));

    private Wrong WrongOf((string Address, string Name) key) =>
        _wrong.TryGet(IdOf(key), out var wrong) ? wrong : Wrong.None;

    /// <summary>Requires the lock.</summary>
    private TimeSpan Tell((string Address, string Name) key, Attempts attempts, TimeSpan began, TimeSpan typical)
    {
        var before = WrongOf(key);
        var wrong = before.Count + 1;
        var between = ChecksBetween * Math.Min(StepsMax, 1 + (wrong / WrongPerStep)) * typical;
        var soonest = began + (ChecksUntilTold * typical);
        attempts.LastTold = soonest > attempts.LastTold + between ? soonest : attempts.LastTold + between;
        _wrong.Set(IdOf(key), new(wrong, [.. before.Waiting, attempts.LastTold]));
        return attempts.LastTold;
    }
}
