using System.Globalization;

namespace Concord.Protocol.V1;

/// <summary>
/// The keys for regions in each cluster. Only the root role may write below <c>/concord/</c>.
/// </summary>
public static class RegionKeys
{
    /// <summary>The list of the regions, with the passwords.</summary>
    public const string List = "/concord/regions/list";

    /// <summary>
    /// The id of this region, and the number of the list of regions whose requests it accepts. All requests check this
    /// key.
    /// </summary>
    public const string Number = "/concord/regions/number";

    /// <summary>When this region has last agreed with a majority.</summary>
    public const string Agreed = "/concord/regions/agreed";

    /// <summary>What the leader has found to be failing, so that every member can report it.</summary>
    public const string Health = "/concord/regions/health";

    /// <summary>
    /// The shared value that decides the next list of regions. Callers cannot use the name, because it begins with "/".
    /// </summary>
    public const string Next = "/next";

    /// <summary>The values that a majority has decided. The services of this region read them here.</summary>
    public const string Values = "/concord/global/";

    /// <summary>The version of each of these values.</summary>
    public const string Versions = "/concord/regions/version/";

    /// <summary>The versions of the releases for all regions that were published here.</summary>
    public const string Followed = "/concord/regions/followed/";

    /// <summary>The rollouts across regions in which this region takes part.</summary>
    public const string Rollouts = "/concord/regions/rollouts/";

    /// <summary>Releases for all regions: <c>release/APPLICATION/ENVIRONMENT</c>.</summary>
    public const string Releases = "release/";

    /// <summary>What this region has promised, for all lists.</summary>
    public const string AllPromised = "/concord/regions/promised/";

    /// <summary>What this region has accepted, for all lists.</summary>
    public const string AllAccepted = "/concord/regions/accepted/";

    /// <summary>
    /// The keys that make a cluster a region. They must be removed from a cluster that may have lost changes, because
    /// the others would rely on promises that it no longer knows. A copy of a cluster must not have them either.
    /// </summary>
    public static IReadOnlyList<string> Membership { get; } = [List, Number, AllPromised, AllAccepted];

    /// <summary>
    /// What this region has promised for each value (CASPaxos). Each list of regions has its own keys, so that a region
    /// that was disconnected cannot bring back a value that was never decided.
    /// </summary>
    public static string Promised(long list) => string.Create(CultureInfo.InvariantCulture, $"{AllPromised}{list}/");

    /// <summary>What this region has accepted for each value.</summary>
    public static string Accepted(long list) => string.Create(CultureInfo.InvariantCulture, $"{AllAccepted}{list}/");
}
