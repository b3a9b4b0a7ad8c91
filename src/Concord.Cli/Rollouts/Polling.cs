using System.Runtime.CompilerServices;
using Concord.Client;

namespace Concord.Cli.Rollouts;

internal static class Polling
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    /// <summary>A deployment job should outlive an election or the restart of a server.</summary>
    private static readonly TimeSpan OutageMax = TimeSpan.FromMinutes(1);

    /// <summary>Reads again and again, until the caller stops.</summary>
    public static async IAsyncEnumerable<T> EachAsync<T>(
        Invocation call,
        Func<Task<T>> read,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        var time = call.Host.Time;
        for (var answered = time.GetTimestamp(); ; await Task.Delay(Interval, time, stop))
        {
            call.Screen.Flush();
            T value;
            try
            {
                value = await read();
            }
            catch (ConcordException error) when (error.IsTransient && time.GetElapsedTime(answered) < OutageMax)
            {
                continue;
            }

            answered = time.GetTimestamp();
            yield return value;
        }
    }
}
