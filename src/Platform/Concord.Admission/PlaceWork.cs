namespace Concord.Admission;

public static class PlaceWork
{
    /// <summary>Runs work that keeps a thread busy when it is the turn of its address.</summary>
    public static async ValueTask<T> RunAsync<T>(
        this FairPlaces places,
        string address,
        Func<ValueTask<T>> work,
        CancellationToken cancellation
    )
    {
        await places.EnterToWorkAsync(address, cancellation).ConfigureAwait(false);
        try
        {
            return await work().ConfigureAwait(false);
        }
        finally
        {
            places.Leave();
        }
    }
}
