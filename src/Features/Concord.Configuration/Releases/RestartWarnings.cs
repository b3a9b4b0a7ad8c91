using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Protocol.V1;
using Google.Protobuf;

namespace Concord.Configuration.Releases;

/// <summary>Tells a publisher which of the changed keys the connected instances read only at their start.</summary>
internal static class RestartWarnings
{
    public static IEnumerable<string> Of(ChangeContext context, InstanceCensus census)
    {
        var (instances, unknown) = Count(context, census);
        foreach (var (key, count) in instances.Take(UsageLimits.RestartKeys))
        {
            yield return $"{key} needs a restart of {Instances(count)}.";
        }

        if (instances.Count > UsageLimits.RestartKeys)
        {
            yield return $"{instances.Count} keys need a restart in all. 'concord config usage' lists them.";
        }

        if (unknown > 0 && (instances.Count > 0 || context.Request.Rollout is { Restarts: true }))
        {
            yield return $"Key usage is unknown for {Instances(unknown)}.";
        }

        if (instances.Count > 0 && context.Request.Rollout is { Restarts: false })
        {
            yield return "This rollout waits for no restart. To test such keys, use the strategy 'restart'.";
        }

        static string Instances(int count) => count == 1 ? "1 instance" : $"{count} instances";
    }

    private static (SortedDictionary<string, int> ByKey, int Unknown) Count(
        ChangeContext context,
        InstanceCensus census
    )
    {
        var (byKey, unknown) = (new SortedDictionary<string, int>(KeyText.Identity), 0);
        var all = ReachedViews.ScopesOf(context).Select(static one => one.Application).Distinct().SelectMany(census.Of);
        foreach (
            var view in ReleasePreview.Following(context, all).GroupBy(static one => one.View, static one => one.Usage)
        )
        {
            if (
                !ReachedViews.IsReached(context, view.Key)
                || context.TryEffectOn(view.Key) is not { } effect
                || !effect.IsVisibleTo(context.Visibility)
            )
            {
                continue;
            }

            var keys = effect.Changes.Where(static one => !one.IsFlag).Select(static one => one.Key).ToList();
            var declared = StoredSchema.NeedingRestart(
                context.Before,
                effect.After.Scopes.Select(static one => one.Application),
                keys
            );
            foreach (
                var same in view.GroupBy<ByteString?, ByteString?>(
                    static usage => usage,
                    ReferenceEqualityComparer.Instance
                )
            )
            {
                context.Before.Checkpoint();
                var read = new ReadKeys(same.Key);
                unknown += keys.Exists(key => read.Of(key) == KeyUse.Unknown && !declared.Contains(key))
                    ? same.Count()
                    : 0;
                foreach (var key in keys.Where(key => declared.Contains(key) || read.NeedsRestart(key)))
                {
                    byKey[key] = byKey.GetValueOrDefault(key) + same.Count();
                }
            }
        }

        return (byKey, unknown);
    }
}
