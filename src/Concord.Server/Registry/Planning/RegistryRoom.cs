using Concord.Mvcc;
using Concord.Server.Registry.Records;
using Concord.Store;

namespace Concord.Server.Registry.Planning;

/// <summary>
/// Refuses registrations when the decoded instances take too much memory. The quota does not prevent this, because a
/// decoded record is several times as large as the stored one. Thread-safe.
/// </summary>
internal sealed class RegistryRoom(long mostBytes, TimeProvider time)
{
    /// <summary>The objects of a record and its place in the cache.</summary>
    private const long RecordBytes = 256;

    /// <summary>The object of a text, without its characters.</summary>
    private const long ElementBytes = 32;

    /// <summary>No record grows more when it is decoded. So a small store needs no measurement.</summary>
    private const int FactorMax = 12;

    /// <summary>A known instance may always grow so much, because its times and its state change.</summary>
    private const long UsualGrowthBytes = 256;

    /// <summary>A measurement reads all instances. It also finds those that other members have registered.</summary>
    private static readonly TimeSpan MeasurementAge = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long? _measuredAt;
    private long _bytes;

    /// <param name="present">The record that is replaced, if there is one.</param>
    /// <exception cref="StoreException">There is no room.</exception>
    public void Require(KeySpaceView view, ReadOnlySpan<byte> record, KeyVersion? present)
    {
        var growth = BytesOf(record) - (present is null ? 0 : BytesOf(present.ValueSpan));
        if (growth <= UsualGrowthBytes || FactorMax * view.SizeBytes < mostBytes)
        {
            return;
        }

        lock (_lock)
        {
            if (_measuredAt is not { } at || time.GetElapsedTime(at) >= MeasurementAge)
            {
                view.Range(new(RegistryKeys.InstancesFrom("")), out var all);
                _bytes = all!.Items.Sum(static one => BytesOf(one.ValueSpan));
                _measuredAt = time.GetTimestamp();
            }

            if (_bytes + growth > mostBytes)
            {
                // Clients try again after this failure, so their instances appear when there is room.
                throw new StoreException(
                    StoreFailure.TooManyRequests,
                    $"The instances take {_bytes} of {mostBytes} bytes, so this server has no memory for more. "
                        + "Remove instances, use less metadata, or give the servers more memory."
                );
            }

            _bytes += growth;
        }
    }

    private static long BytesOf(ReadOnlySpan<byte> record) =>
        RecordBytes + ((long)sizeof(char) * record.Length) + (ElementBytes * record.Count((byte)','));
}
