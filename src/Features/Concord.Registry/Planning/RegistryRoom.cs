using System.Text;
using Concord.Mvcc;
using Concord.Registry.Model;
using Concord.Registry.Records;
using Concord.Store;

namespace Concord.Registry.Planning;

/// <summary>
/// Refuses registrations when the decoded instances take too much memory. The quota does not prevent this, because a
/// decoded record is several times as large as the stored one. Thread-safe.
/// </summary>
public sealed class RegistryRoom(long mostBytes, TimeProvider time)
{
    /// <summary>The objects of a record and its place in the cache.</summary>
    private const long RecordBytes = 256;

    /// <summary>The object of a text, without its characters.</summary>
    private const long ElementBytes = 32;

    /// <summary>
    /// A running check with its timer and its entries in tables, as measured. Every member counts every check, because
    /// it takes over those of members and agents that fail.
    /// </summary>
    private const long CheckBytes = 2560;

    /// <summary>A reason of this length is stored also in a full registry.</summary>
    private const int ShortReasonCharacters = 64;

    /// <summary>No record grows more when it is decoded. So a small store needs no measurement.</summary>
    private const int FactorMax = 14;

    /// <summary>
    /// A known instance may grow so much in a full registry, because its times and its state change. All such steps
    /// together may go beyond the limit by a quarter.
    /// </summary>
    private const long UsualGrowthBytes = 256;

    /// <summary>A measurement reads all instances. It also finds those that other members have registered.</summary>
    private static readonly TimeSpan MeasurementAge = TimeSpan.FromSeconds(1);

    private static readonly byte[] InstancesPrefix = Encoding.UTF8.GetBytes(RegistryKeys.InstancesPrefix);

    private static readonly byte[] ZonesPrefix = Encoding.UTF8.GetBytes(RegistryKeys.ZoneMaintenancePrefix);

    private readonly Lock _lock = new();
    private long? _measuredAt;
    private long _bytes;
    private long _checkBytes;

    /// <summary>The limit in bytes. Only tests change it.</summary>
    public long Most { get; set; } = mostBytes;

    /// <summary>Root may write these keys directly, and so may everybody while access control is off.</summary>
    /// <exception cref="StoreException">The put is that of an instance or a zone, and there is no room.</exception>
    public void Require(IStore store, PutOperation put)
    {
        if (put.Key.Span.StartsWith(InstancesPrefix))
        {
            var view = store.View;
            Require(view, put.Value.Span, view.Get(put.Key.Span));
        }
        else if (put.Key.Span.StartsWith(ZonesPrefix) && !HasPlaceForZone(store.View, put.Key.Span))
        {
            throw new StoreException(StoreFailure.TooManyRequests, "Too many zones are in maintenance.");
        }
    }

    public static bool HasPlaceForZone(KeySpaceView view, ReadOnlySpan<byte> key)
    {
        view.Range(new(RegistryKeys.Zones) { CountOnly = true }, out var zones);
        return zones!.Count < RegistryLimits.ZonesOut || view.Get(key) is not null;
    }

    /// <param name="present">The record that is replaced, if there is one.</param>
    /// <exception cref="StoreException">There is no room.</exception>
    public void Require(KeySpaceView view, ReadOnlySpan<byte> record, KeyVersion? present)
    {
        var checks = CheckBytesOf(record) - (present is null ? 0 : CheckBytesOf(present.ValueSpan));
        var growth = BytesOf(record) - (present is null ? 0 : BytesOf(present.ValueSpan));
        if (!TryGrow(view, growth, checks, isUsual: present is not null && growth + checks <= UsualGrowthBytes))
        {
            // Clients try again after this failure, so their instances appear when there is room.
            throw new StoreException(
                StoreFailure.TooManyRequests,
                $"The instances take {_bytes + _checkBytes} of {Most} bytes, so this server has no memory for more. "
                    + "Remove instances, use less metadata, or give the servers more memory."
            );
        }
    }

    /// <summary>
    /// The reason for a state or a maintenance, cut short if there is no room for it. The change itself must succeed,
    /// or callers would go on using the instance.
    /// </summary>
    public string Fit(KeySpaceView view, string reason)
    {
        if (
            reason.Length <= ShortReasonCharacters
            || TryGrow(view, sizeof(char) * Encoding.UTF8.GetByteCount(reason), 0, isUsual: true)
        )
        {
            return reason;
        }

        var end = ShortReasonCharacters - 1;
        return $"{reason.AsSpan(0, char.IsLowSurrogate(reason[end]) ? end - 1 : end)}…";
    }

    /// <param name="isUsual">
    /// A known instance changes as instances do. Checks do not count then, because a stored instance may have
    /// more of them than the limit allows.
    /// </param>
    private bool TryGrow(KeySpaceView view, long bytes, long checkBytes, bool isUsual)
    {
        if (bytes + checkBytes <= 0 || FactorMax * view.SizeBytes < Most)
        {
            return true;
        }

        lock (_lock)
        {
            if (_measuredAt is not { } at || time.GetElapsedTime(at) >= MeasurementAge)
            {
                view.Range(new(RegistryKeys.InstancesFrom("")), out var all);
                view.Range(new(RegistryKeys.MaintenancesFrom("")), out var maintenances);
                _bytes =
                    all!.Items.Sum(static one => BytesOf(one.ValueSpan))
                    + maintenances!.Items.Sum(static one => (long)sizeof(char) * one.ValueSpan.Length);
                _checkBytes = all.Items.Sum(static one => CheckBytesOf(one.ValueSpan));
                _measuredAt = time.GetTimestamp();
            }

            if (isUsual ? _bytes + bytes > Most + (Most / 4) : _bytes + _checkBytes + bytes + checkBytes > Most)
            {
                return false;
            }

            _bytes += bytes;
            _checkBytes += checkBytes;
            return true;
        }
    }

    /// <summary>Texts in a record cannot look like this, because their quotes are escaped.</summary>
    private static long CheckBytesOf(ReadOnlySpan<byte> record) =>
        CheckBytes * (record.Count("\"check\":{"u8) - record.Count("\"check\":{\"kind\":\"Ttl\""u8));

    private static long BytesOf(ReadOnlySpan<byte> record) =>
        RecordBytes + ((long)sizeof(char) * record.Length) + (ElementBytes * record.Count((byte)','));
}
