using Concord.Mvcc;

namespace Concord.Store;

/// <summary>
/// Holds back data that the previous release would misread, until all members know it. Ask after catching up. The
/// reasons are in docs/design/0009-versions-side-by-side.md.
/// </summary>
public static class NewFeatures
{
    public static bool Has(this IStore store, Feature feature) => store.MembersWithout(feature.Level).Count == 0;

    /// <summary>True if no member below the level can ever open this data again.</summary>
    public static bool HasPermanently(this KeySpaceView view, FeatureLevel level) => view.Audit.Level >= level;

    /// <exception cref="StoreException">A member may not know the feature.</exception>
    public static void Require(this IStore store, Feature feature)
    {
        if (store.MembersWithout(feature.Level) is { Count: > 0 } members)
        {
            throw new StoreException(
                StoreFailure.MembersOutdated,
                $"{feature.Subject} cannot be used until all members run {feature.Level.Release()} or later. These "
                    + "members are older, unreachable or started with --defer-new-features: "
                    + $"{string.Join(", ", members)}."
            );
        }
    }
}
