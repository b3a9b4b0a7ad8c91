namespace Concord.Protocol.V1;

/// <summary>
/// A right on the configurations of an application, such as "publish". Users have permissions on keys, so a right is a
/// name for permissions on certain keys. The server checks these keys, <c>concord role grant-config</c> grants them,
/// and the web console explains them.
/// </summary>
/// <param name="Meaning">Describes the right in the help of the command.</param>
/// <param name="Keys">Where the keys begin, and whether the right includes writing them. Reading is always
/// included.</param>
public sealed record ConfigurationRight(string Name, string Meaning, IReadOnlyList<(string Begin, bool Writes)> Keys)
{
    /// <summary>The keys for published configurations begin with this text.</summary>
    public const string Published = "/concord/config/heads/";

    /// <summary>The keys of drafts begin with this text.</summary>
    public const string Drafts = "/concord/config/drafts/";

    public static ConfigurationRight Read { get; } =
        new("read", "published settings, including the defaults", [(Published, false)]);

    public static ConfigurationRight Edit { get; } =
        new("edit", "drafts; includes reading", [(Published, false), (Drafts, true)]);

    public static ConfigurationRight Publish { get; } =
        new("publish", "includes rolling back and reading", [(Published, true), (Drafts, false)]);

    public static ConfigurationRight ReadSecrets { get; } =
        new("read-secrets", "secret values; includes reading", [(Published, false)]) { FollowsFromKeys = false };

    public static ConfigurationRight Approve { get; } =
        new("approve", "reviews; includes reading drafts", [(Published, false), (Drafts, false)])
        {
            FollowsFromKeys = false,
        };

    public static ConfigurationRight Emergency { get; } =
        new("emergency", "lets a publisher skip approvals", [(Published, false)]) { FollowsFromKeys = false };

    public static ConfigurationRight Owner { get; } =
        new("owner", "grants rights; includes editing and publishing", [(Published, true), (Drafts, true)])
        {
            FollowsFromKeys = false,
        };

    public static IReadOnlyList<ConfigurationRight> All { get; } =
    [Read, Edit, Publish, ReadSecrets, Approve, Emergency, Owner];

    /// <summary>
    /// True if permissions on <see cref="Keys"/> are enough. Otherwise only a <see cref="ConfigurationGrant"/> gives
    /// the right, and the keys say what else it includes.
    /// </summary>
    public bool FollowsFromKeys { get; private init; } = true;

    public static ConfigurationRight? Find(string name) => All.FirstOrDefault(right => right.Name == name);
}
