using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Protocol.V1;
using Google.Protobuf;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>Counts the instances that read a changed key only at their start, by a schema or their reports.</summary>
internal sealed class RestartCount(ConfigState state)
{
    private readonly SortedDictionary<string, int> _byKey = new(KeyText.Identity);
    private readonly Dictionary<ByteString, ReadKeys> _usages = new(ReferenceEqualityComparer.Instance);
    private readonly ReadKeys _unreported = new(null);
    private readonly HashSet<string> _instances = [];
    private readonly HashSet<string> _unknown = [];
    private bool _hasHiddenKeys;

    /// <param name="keys">The changed keys of the view.</param>
    /// <param name="isVisible">The caller may see the keys.</param>
    public void Add(ViewEffect effect, List<string> keys, IEnumerable<CountedInstance> instances, bool isVisible)
    {
        var declared = StoredSchema.NeedingRestart(
            state,
            effect.After.Scopes.Select(static one => one.Application),
            keys
        );
        foreach (var same in instances.GroupBy(UsageOf))
        {
            state.Checkpoint();
            var (read, ids) = (same.Key, same.Select(static one => one.Id).ToHashSet());
            if (keys.Exists(key => read.Of(key) == KeyUse.Unknown && !declared.Contains(key)))
            {
                _unknown.UnionWith(ids);
            }

            var needing = keys.FindAll(key => declared.Contains(key) || read.NeedsRestart(key));
            _instances.UnionWith(needing.Count > 0 ? ids : []);
            _hasHiddenKeys |= needing.Count > 0 && !isVisible;
            foreach (var key in isVisible ? needing : [])
            {
                _byKey[key] = _byKey.GetValueOrDefault(key) + ids.Count;
            }
        }
    }

    public ChangeImpact AddTo(ChangeImpact impact) =>
        impact with
        {
            RestartInstances = _instances.Count,
            RestartKeys =
            [
                .. _byKey.Take(UsageLimits.RestartKeys).Select(static one => new RestartKey(one.Key, one.Value)),
            ],
            MoreRestartKeys = _hasHiddenKeys || _byKey.Count > UsageLimits.RestartKeys,
            UnknownUsage = _unknown.Count,
        };

    /// <summary>The instances of a service mostly share one report.</summary>
    private ReadKeys UsageOf(CountedInstance instance) =>
        instance.Usage is not { } usage ? _unreported
        : _usages.TryGetValue(usage, out var known) ? known
        : _usages[usage] = new(usage);
}
