using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Http.Calls;
using Concord.Store;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Limits how long one change may keep the hub busy with the views of one address. Their memory does not limit that: a
/// release can make thousands of small views slow to resolve, and all other followers wait meanwhile.
/// </summary>
public sealed class RefreshTime(TimeProvider time)
{
    private readonly Dictionary<string, TimeSpan> _spent = [];

    /// <summary>Null if the time of the address is used up.</summary>
    public ResolvedView? Resolve(ViewMemory? memory, ConfigState state, ViewKey key)
    {
        ResolvedView? view = null;
        return TryRun(memory, () => view = ResolvedView.Of(state, key)) ? view : null;
    }

    /// <summary>
    /// As <see cref="Resolve"/>, but also null if a release has made the view too large. Such a view is given up. If it
    /// stayed, each release and each new subscriber would resolve it again.
    /// </summary>
    public ResolvedView? ResolveAgain(ViewMemory? memory, ConfigState state, ViewKey key)
    {
        try
        {
            return Resolve(memory, state, key);
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.TooLarge)
        {
            return null;
        }
    }

    /// <summary>False if the time of the address is used up. The work is then not complete.</summary>
    /// <param name="memory">Tells the address that the view counts for.</param>
    public bool TryRun(ViewMemory? memory, Action work)
    {
        var address = memory?.Address ?? "";
        var (spent, began) = (_spent.GetValueOrDefault(address), time.GetTimestamp());
        try
        {
            if (spent > ConfigCallLimiter.WorkMax)
            {
                return false;
            }

            LongWork.Run(work, () =>
            {
                if (spent + time.GetElapsedTime(began) > ConfigCallLimiter.WorkMax)
                {
                    throw new StoreException(StoreFailure.TooManyRequests, "The views take too long to resolve.");
                }
            });
            return true;
        }
        catch (StoreException e) when (e.Failure == StoreFailure.TooManyRequests)
        {
            return false;
        }
        finally
        {
            _spent[address] = spent + time.GetElapsedTime(began);
        }
    }
}
