using System.Security.Cryptography;
using Concord.Admission;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Google.Protobuf;
using RestartMode = Concord.Protocol.V1.WatchConfigRequest.Types.RestartMode;

namespace Concord.Configuration.Delivery;

/// <summary>What an instance says about its keys, as in <see cref="WatchConfigRequest.Types.Report"/>.</summary>
/// <param name="Usage">From <see cref="Encode"/>. Null if the last one still holds.</param>
public sealed record KeyReport(
    IReadOnlyList<string> Changed,
    IReadOnlyList<string> Restart,
    byte[]? Usage,
    RestartMode Mode
)
{
    public static byte[]? Encode(KeyUsage? usage) => usage is null ? null : UsageLimits.Cut(usage).ToByteArray();
}

/// <summary>
/// Turns reports about keys into the little that a subscription keeps. The instances of a service mostly say the same,
/// so they share one copy. Thread-safe.
/// </summary>
public sealed class KeyReports(ConfigStore store, InstanceChangeSignal news)
{
    /// <summary>
    /// Beyond it, the usage of further instances is unknown. Their need for a restart is still known.
    /// </summary>
    private static readonly long BytesMax = ProcessLimits.MemoryBytes / 64;

    private const int EntryBytes = 160;

    /// <summary>After a full table, this many misses share one search for unused entries.</summary>
    private const int MissesPerSweep = 64;

    private readonly Lock _lock = new();
    private readonly Dictionary<UInt128, (WeakReference<ByteString> Usage, int Bytes)> _usages = [];
    private long _bytes;
    private int _misses;
    private volatile Declared? _last;

    /// <summary>Signalled when a program asks for a paced restart.</summary>
    internal InstanceChangeSignal Queued { get; } = new();

    /// <summary>
    /// Call it before the outcome is taken, so that no census finds the release applied without this.
    /// </summary>
    public void Take(ViewSubscription subscription, KeyReport? report)
    {
        subscription.RestartMode = report?.Mode ?? RestartMode.Manual;
        subscription.RestartKeys = report is null or { Restart.Count: 0, Changed.Count: 0 }
            ? []
            :
            [
                .. report
                    .Restart.Union(DeclaredAmong(subscription, report.Changed), KeyText.Identity)
                    .Take(UsageLimits.RestartKeys)
                    .Select(static key => ConfigNames.Shorten(key)),
            ];
        if (report?.Usage is { } usage)
        {
            subscription.Usage = Share(usage);
        }

        if (subscription.RestartMode == RestartMode.Queued)
        {
            Queued.Tell();
        }

        news.Tell();
    }

    /// <param name="version">The version of the view that the pods have.</param>
    public void Take(ViewSubscription subscription, string version, WorkloadPods pods)
    {
        subscription.TakePods(version, pods);
        news.Tell();
    }

    /// <summary>A fleet reports the same keys at the same moment, so the last result is kept.</summary>
    private IEnumerable<string> DeclaredAmong(ViewSubscription subscription, IReadOnlyList<string> changed)
    {
        if (changed.Count == 0 || store.View().Get(StoredSchema.ChangeKey.Span) is not { } schemas)
        {
            return [];
        }

        var view = subscription.Group.Published.View;
        var keys = UsageLimits.Cut(changed.Where(static key => key.Length <= ConfigLimits.KeyCharacters));
        if (
            _last is { } last
            && (last.View, last.Revision) == (view.Token, schemas.ModRevision)
            && last.Changed.SequenceEqual(keys)
        )
        {
            return last.Keys;
        }

        try
        {
            var declared = StoredSchema.NeedingRestart(
                store.State(),
                view.Layers.Scopes.Select(static one => one.Application),
                keys
            );
            _last = new(view.Token, schemas.ModRevision, keys, declared);
            return declared;
        }
        catch (ConfigException)
        {
            // The schema marks some keys, and cannot say which. The stream must go on; a publish shows the error.
            return keys;
        }
    }

    private ByteString? Share(byte[] usage)
    {
        var (hash, bytes) = (BitConverter.ToUInt128(SHA256.HashData(usage)), EntryBytes + usage.Length);
        lock (_lock)
        {
            if (_usages.TryGetValue(hash, out var known) && known.Usage.TryGetTarget(out var shared))
            {
                return shared;
            }

            Forget(hash);
            if (_bytes + bytes > BytesMax && _misses++ % MissesPerSweep == 0)
            {
                foreach (var (unused, _) in _usages.Where(static one => !one.Value.Usage.TryGetTarget(out _)))
                {
                    Forget(unused);
                }
            }

            if (_bytes + bytes > BytesMax)
            {
                return null;
            }

            shared = ByteString.CopyFrom(usage);
            (_usages[hash], _bytes, _misses) = ((new(shared), bytes), _bytes + bytes, 0);
            return shared;
        }

        void Forget(UInt128 key) => _bytes -= _usages.Remove(key, out var entry) ? entry.Bytes : 0;
    }

    private sealed record Declared(object View, long Revision, List<string> Changed, HashSet<string> Keys);
}
