using System.Collections.Concurrent;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>Keeps a few large release records decoded, because each of their environments asks for them.</summary>
internal sealed class LargeReleases
{
    private const int LargeBytes = 16 << 10;
    private const int KeptItemsMax = 30_000;

    private readonly ConcurrentDictionary<(long Number, long Revision), ReleaseRecord> _kept = [];

    public ReleaseRecord Decode(KeyVersion item) =>
        item.ValueSpan.Length < LargeBytes
            ? Records.DecodeRelease(item.ValueSpan)
            : _kept.GetOrAdd((ConfigKeys.NumberOf(item), item.ModRevision), _ =>
            {
                if (_kept.Sum(static one => one.Value.Items.Count) > KeptItemsMax)
                {
                    _kept.Clear();
                }

                return Records.DecodeRelease(item.ValueSpan);
            });
}
