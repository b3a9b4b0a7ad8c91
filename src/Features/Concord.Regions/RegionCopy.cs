using Concord.Mvcc;
using Concord.Paxos;
using Concord.Protocol.V1;

namespace Concord.Regions;

/// <summary>Gives a region the values of a new list, in transactions that it can take.</summary>
internal static class RegionCopy
{
    /// <summary>For one transaction, with two keys each. etcd's limits are 128 operations and 1.5 MiB.</summary>
    private const int ValuesPerStep = 25;

    private const int BytesPerStep = 1 << 20;

    /// <summary>
    /// Values up to this size are not tested. Any usable request limit allows them, and a test would delay each change
    /// of the list while a region is down.
    /// </summary>
    private const int AlwaysFitsBytes = 1024;

    /// <summary>No stored epoch is this long.</summary>
    private const int EpochBytesMax = 64;

    /// <summary>
    /// Stores the values that the region lacks. All regions may copy to it at once, and any of their copies is good
    /// enough. If each wrote all values, the earlier versions would fill its key space.
    /// </summary>
    /// <returns>False if the number of the region has changed.</returns>
    public static async Task<bool> TryCopyAsync(
        IRegionStore store,
        RegionCondition unchanged,
        long list,
        Dictionary<string, byte[]> values,
        CancellationToken cancellation
    )
    {
        var waiting = new Stack<List<(string Name, byte[] Stored)>>(Steps(values).Reverse());
        while (waiting.TryPop(out var some))
        {
            var read = new RegionStep([unchanged], [.. some.Select(one => RegionKeys.Promised(list) + one.Name)], []);
            var found = await store.RunAsync(read, cancellation).ConfigureAwait(false);
            if (!found.Succeeded)
            {
                return false;
            }

            some = [.. some.Where((_, index) => found.Values[index] is null)];
            try
            {
                if (
                    some.Count > 0
                    && !(
                        await store.RunAsync(Write(unchanged, list, some), cancellation).ConfigureAwait(false)
                    ).Succeeded
                )
                {
                    waiting.Push(some);
                }
            }
            catch (RegionException) when (some.Count > 1)
            {
                // The region may have a lower limit, or a slow link. If it is lost, the next read ends the copy.
                waiting.Push(some[(some.Count / 2)..]);
                waiting.Push(some[..(some.Count / 2)]);
            }
        }

        return true;
    }

    /// <summary>Sends a step that is as long as the copy of a value, with a condition that is never true.</summary>
    /// <returns>Null if the value fits. Otherwise the reason why that is unknown.</returns>
    /// <exception cref="RegionRefusalException">The region refuses a step of this length.</exception>
    public static async Task<string?> TrySizeAsync(
        Region region,
        IRegionStore store,
        string name,
        int bytes,
        CancellationToken cancellation
    )
    {
        if (bytes <= AlwaysFitsBytes)
        {
            return null;
        }

        var never = new RegionCondition(RegionKeys.Number, ComparisonResult.Equal, new byte[EpochBytesMax]);
        try
        {
            await store
                .RunAsync(Write(never, int.MaxValue, [(name, new byte[bytes])]), cancellation)
                .ConfigureAwait(false);
            return null;
        }
        catch (StepTooLargeException)
        {
            throw new RegionRefusalException(
                $"The value '{name}' takes {bytes} bytes, which is too much for one write in region '{region.Name}'. "
                    + $"Make the value smaller, then change the regions. You can also raise --max-request-bytes there, "
                    + $"but not above the limit of the region's engine (docs/reference/limits.md)."
            );
        }
        catch (RegionException error)
        {
            return error.Message;
        }
    }

    private static RegionStep Write(RegionCondition condition, long list, List<(string Name, byte[] Stored)> values)
    {
        var (promised, accepted) = (RegionKeys.Promised(list), RegionKeys.Accepted(list));
        return new(
            [
                condition,
                .. values.Select(one => new RegionCondition(promised + one.Name, ComparisonResult.Equal, null)),
            ],
            [],
            [
                .. values.Select(one => (accepted + one.Name, one.Stored)),
                .. values.Select(one => (promised + one.Name, one.Stored[..Ballot.Bytes])),
            ]
        );
    }

    private static IEnumerable<List<(string Name, byte[] Stored)>> Steps(Dictionary<string, byte[]> values)
    {
        var some = new List<(string Name, byte[] Stored)>();
        var bytes = 0;
        foreach (var (name, stored) in values)
        {
            if (some.Count >= ValuesPerStep || bytes + stored.Length > BytesPerStep && some.Count > 0)
            {
                yield return some;
                (some, bytes) = ([], 0);
            }

            some.Add((name, stored));
            bytes += stored.Length;
        }

        if (some.Count > 0)
        {
            yield return some;
        }
    }
}
