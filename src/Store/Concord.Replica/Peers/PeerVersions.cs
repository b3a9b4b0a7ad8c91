using Concord.Mvcc;
using Concord.Store;

namespace Concord.Replica.Peers;

/// <summary>The versions of the peer protocol that a program speaks.</summary>
/// <param name="Oldest">It must not be above the newest version of the previous release. Then members of both releases
/// work together, and a cluster can be updated one member at a time.</param>
internal readonly record struct PeerVersions(int Oldest, int Newest)
{
    /// <summary>
    /// The versions of this program. All have the same messages. Each one above 6 announces a
    /// <see cref="FeatureLevel"/>.
    /// </summary>
    public static PeerVersions Spoken { get; } = new(6, FeatureLevels.Newest.PeerVersion());

    /// <summary>What a member announces to hold back new levels. Those that the data already has stay on.</summary>
    public static PeerVersions Deferring { get; } = Spoken with { Newest = Spoken.Oldest };

    /// <summary>Why a member below <see cref="FeatureLevels.Baseline"/> is refused.</summary>
    public static string UpgradeAdvice { get; } =
        $"a rolling upgrade must start from release {FeatureLevels.Baseline.Release()}; "
        + "install that release on all members first";

    /// <summary>
    /// True if these versions belong to a release below <see cref="FeatureLevels.Baseline"/>. A member that defers
    /// announces no level, so only its <see cref="PeerWelcome.Release"/> tells.
    /// </summary>
    public bool IsBelowBaseline => Newest != Deferring.Newest && Newest < FeatureLevels.Baseline.PeerVersion();

    /// <summary>The newest version that both speak, or null if there is none.</summary>
    public int? CommonWith(PeerVersions other)
    {
        var newest = Math.Min(Newest, other.Newest);
        return newest >= Math.Max(Oldest, other.Oldest) ? newest : null;
    }

    public override string ToString() => Oldest == Newest ? $"version {Newest}" : $"versions {Oldest} to {Newest}";
}
