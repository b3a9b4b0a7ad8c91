using Concord.Admission;

namespace Concord.Tests.Client;

internal static class TakenPlaces
{
    /// <summary>Checks that a call waits while all places are taken, and that it returns its place.</summary>
    public static async Task<T> AssertWaitsAsync<T>(FairPlaces places, int count, Func<Task<T>> call)
    {
        for (var i = 0; i < count; i++)
        {
            await places.EnterAsync("others", default).WaitAsync(Wait.Bound);
        }

        var calling = call();
        await Wait.UntilAsync(() => calling.IsCompleted || places.HasWaitingBesides("others"), "the call waits");
        Assert.False(calling.IsCompleted);

        places.Leave();
        var result = await calling.WaitAsync(Wait.Bound);
        await places.EnterAsync("others", default).WaitAsync(Wait.Bound);
        for (var i = 0; i < count; i++)
        {
            places.Leave();
        }

        return result;
    }
}
