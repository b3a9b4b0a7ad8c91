using System.Runtime.CompilerServices;
using Concord.Mvcc;
using Concord.Registry.Records;

namespace Concord.Registry.Views;

/// <summary>
/// Caches decoded records by the version of their key. A version never changes, and many views use it, so each record
/// is decoded only once. The cache keeps only present versions, because the history may be much larger.
/// </summary>
internal static class RecordCache
{
    private static readonly ConditionalWeakTable<KeyVersion, Decoded> Instances = [];

    /// <summary>Null if the value of the key is not an instance.</summary>
    public static InstanceRecord? Instance(KeyVersion item) =>
        Instances.GetValue(item, static one => new(RegistryRecords.DecodeInstance(one.ValueSpan))).Record;

    /// <summary>The same for a version that may have been replaced. It does not enter the cache.</summary>
    public static InstanceRecord? Earlier(KeyVersion item) =>
        Instances.TryGetValue(item, out var known) ? known.Record : RegistryRecords.DecodeInstance(item.ValueSpan);

    public static bool Has(KeyVersion item) => Instances.TryGetValue(item, out _);

    /// <summary>Forgets the version that a change has replaced.</summary>
    public static void ForgetBefore(KeyVersion change)
    {
        if (KeySpaceView.BeforeInMemory(change) is { } replaced)
        {
            Instances.Remove(replaced);
        }
    }

    private sealed record Decoded(InstanceRecord? Record);
}
