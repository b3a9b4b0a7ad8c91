using Concord.Mvcc;

namespace Concord.Store;

/// <summary>Declares each <see cref="FeatureLevel"/>. Without a row for the newest one, no server starts.</summary>
public static class FeatureLevels
{
    private static readonly Dictionary<FeatureLevel, (string Release, int PeerVersion)> Rows = new()
    {
        [FeatureLevel.Third] = ("0.3", 7),
        [FeatureLevel.Fourth] = ("0.4", 8),
        [FeatureLevel.Fifth] = ("0.5", 9),
        [FeatureLevel.Sixth] = ("0.6", 10),
    };

    /// <summary>Oldest first.</summary>
    public static IReadOnlyList<FeatureLevel> All { get; } = Enum.GetValues<FeatureLevel>();

    public static FeatureLevel Newest => All[^1];

    /// <summary>
    /// The level of the previous release. Members below it are refused, so its features need no gates, whatever level
    /// the stored data has.
    /// </summary>
    public static FeatureLevel Baseline => FeatureLevel.Fifth;

    /// <summary>The first release that has the level, without its patch number.</summary>
    public static string Release(this FeatureLevel level) => Rows[level].Release;

    /// <summary>The first version of the peer protocol that announces the level.</summary>
    public static int PeerVersion(this FeatureLevel level) => Rows[level].PeerVersion;
}
