using System.Diagnostics;

namespace Concord.IntegrationTests.Chaos;

internal static class Chaos
{
    /// <summary>This limit is much longer than any step takes on a busy machine.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(150);

    /// <returns>Waits for the condition, and returns how long that took.</returns>
    public static async Task<TimeSpan> UntilAsync(Func<Task<bool>> holds, string what)
    {
        var started = Stopwatch.GetTimestamp();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!await holds())
        {
            if (Stopwatch.GetElapsedTime(started) > Bound)
            {
                throw new TimeoutException($"Still not so after {Bound.TotalSeconds} s: {what}");
            }

            await timer.WaitForNextTickAsync();
        }

        return Stopwatch.GetElapsedTime(started);
    }
}
