using Concord.Admission;

namespace Concord.AccessControl;

/// <summary>
/// Slows down the attempts beyond the limit of <see cref="WrongPasswordDelay"/>. The server still compares them with
/// the password that their address has used, so that guesses do not lock its user out. So each of them tests a guess.
/// </summary>
internal sealed class GuessThrottle(TimeProvider time)
{
    /// <summary>A shorter password may be guessed. Longer ones need no pace, so nobody can delay their users.</summary>
    public const int LongPassword = 20;

    private const int RememberedMax = 16_384;

    /// <summary>Five processors could check the hashes of the guesses just as fast.</summary>
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(10);

    /// <summary>Clients do not wait longer.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly long _began = time.GetTimestamp();
    private readonly Recent<(string Address, int NameHash), TimeSpan> _next = new(RememberedMax, 2 * WaitMax, time);

    /// <exception cref="TooManySignInsException">Too many attempts for this name from this address wait.</exception>
    public Task WaitAsync(string address, string name, CancellationToken cancellation)
    {
        var id = (address, name.GetHashCode(StringComparison.Ordinal));
        lock (_lock)
        {
            var now = time.GetElapsedTime(_began);
            var wait = _next.TryGet(id, out var next) && next > now ? next - now : TimeSpan.Zero;
            if (wait > WaitMax)
            {
                throw new TooManySignInsException();
            }

            _next.Set(id, now + wait + Between);
            return Task.Delay(wait, time, cancellation);
        }
    }
}
