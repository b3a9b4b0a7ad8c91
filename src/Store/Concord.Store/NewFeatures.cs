namespace Concord.Store;

/// <summary>
/// Holds back data that an earlier release would misread, until all members know it. Ask after catching up. The
/// reasons are in docs/design/0009-versions-side-by-side.md.
/// </summary>
public static class NewFeatures
{
    public static bool HasNewFeatures(this IStore store, FeatureLevel level = FeatureLevel.Third) =>
        store.MembersWithout(level).Count == 0;

    /// <param name="feature">The subject of the refusal, such as "Secrets".</param>
    /// <exception cref="StoreException">A member may not know the feature.</exception>
    public static void RequireNewFeatures(this IStore store, string feature, FeatureLevel level = FeatureLevel.Third)
    {
        if (store.MembersWithout(level) is { Count: > 0 } members)
        {
            throw new StoreException(
                StoreFailure.MembersOutdated,
                $"{feature} cannot be used until all members run this version. These members are older, "
                    + $"unreachable or started with --defer-new-features: {string.Join(", ", members)}."
            );
        }
    }
}
