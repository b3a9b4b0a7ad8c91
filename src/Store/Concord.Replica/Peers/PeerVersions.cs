using Concord.Mvcc;
using Concord.Store;

namespace Concord.Replica.Peers;

/// <summary>The versions of the peer protocol that a program speaks.</summary>
/// <param name="Oldest">It must not be above the newest version of the previous release. Then members of both releases
/// work together, and a cluster can be updated one member at a time.</param>
internal readonly record struct PeerVersions(int Oldest, int Newest)
{
    /// <summary>
    /// The versions of this program. 1: Raft's messages and the calls to the leader. 2: hashes of the state
    /// (<see cref="PeerMessage.StateHash"/>). 3: a stopping member says so (<see cref="PeerMessage.Leaving"/>). 4: a
    /// member says that its disk is full (<see cref="PeerMessage.Condition"/>). 5: questions for data that is in no log
    /// (<see cref="PeerConnectionKind.Inquiry"/>). 6: a change of a member may omit the name and addresses that do not
    /// change
    /// (<see cref="PeerMessage.Change.LeavesOut"/>). 7 to 9: no new messages; they announce a
    /// <see cref="FeatureLevel"/>.
    /// </summary>
    public static PeerVersions Spoken { get; } = new(1, FeatureLevels.Newest.PeerVersion());

    /// <summary>
    /// What a member announces to hold back all levels. Those that the data already has stay on, so the data remains
    /// readable by the release that wrote it.
    /// </summary>
    public static PeerVersions Deferring { get; } = Spoken with { Newest = FeatureLevel.Third.PeerVersion() - 1 };

    /// <summary>The first version with <see cref="PeerConnectionKind.Inquiry"/>.</summary>
    public const int WithInquiries = 5;

    /// <summary>
    /// Members of releases before this version do not know voters that are stores. They could never lead a cluster that
    /// has such a voter.
    /// </summary>
    public const int WithStores = 6;

    /// <summary>Names a release that sends no name, as far as the version of a connection to it tells.</summary>
    public static string ReleaseOf(int version) =>
        FeatureLevels.All.Where(level => level.PeerVersion() == version).Select(FeatureLevels.Release).FirstOrDefault()
        ?? "older";

    /// <summary>The newest version that both speak, or null if there is none.</summary>
    public int? CommonWith(PeerVersions other)
    {
        var newest = Math.Min(Newest, other.Newest);
        return newest >= Math.Max(Oldest, other.Oldest) ? newest : null;
    }

    public override string ToString() => Oldest == Newest ? $"version {Newest}" : $"versions {Oldest} to {Newest}";
}
