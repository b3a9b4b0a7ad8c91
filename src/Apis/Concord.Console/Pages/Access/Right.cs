using Concord.Protocol.Etcd;
using Concord.Protocol.V1;
using Google.Protobuf;

namespace Concord.WebConsole.Pages.Access;

/// <summary>
/// A permission in words. Permissions are about keys. Those about Concord's own keys are rights for configurations and
/// services; docs/reference/permissions.md has the table.
/// </summary>
internal static class Right
{
    private const string Instances = "/concord/registry/instances/";
    private const string InEnvironment = "/concord/registry/environments/";
    private const string Maintenance = "/concord/registry/maintenance/";

    public static string Words(Permission permission)
    {
        var (mayRead, mayWrite) = (
            permission.PermType != Permission.Types.Type.Write,
            permission.PermType != Permission.Types.Type.Read
        );
        var begin = permission.Key.ToStringUtf8();
        return GrantOf(permission) is { } grant ? grant.ToString()
            : Below(begin, ConfigurationRight.Published) is { } published
                ? $"{(mayWrite ? "publish" : "read")} {Place(published)}"
            : Below(begin, ConfigurationRight.Drafts) is { } drafted
                ? $"{(mayWrite ? "edit" : "see drafts of")} {Place(drafted)}"
            : Below(begin, Instances) is { } service
                ? $"{(mayWrite ? "register" : "see")} instances of "
                    + $"{(service.Length > 0 ? service.Split('/')[0] : "all services")}"
            : Below(begin, InEnvironment)?.Split('/') is [var environment, var named]
                ? $"{(mayWrite ? "register" : "see")} instances of "
                    + $"{(named.Length > 0 ? named : "all services")} in {environment}"
            : Below(begin, Maintenance) is { } kept
                ? $"{(mayWrite ? "take out of service" : "see what is out of service")}: "
                    + $"{(kept.Length > 0 ? kept.TrimEnd('/') : "everything")}"
            : $"{(mayRead && mayWrite ? "read and write" : mayWrite ? "write" : "read")} "
                + $"{Range(permission.Key, permission.RangeEnd)}";
    }

    /// <param name="place">An application, or one environment of it.</param>
    public static bool Gives(Permission permission, string rightName, string place)
    {
        var (right, names) = (ConfigurationRight.Find(rightName)!, place.ToLowerInvariant().TrimEnd('/').Split('/'));
        var (key, writes) = Needed(rightName, place);
        return GrantOf(permission) is { } grant
            ? grant.Gives(right, names[0], names.ElementAtOrDefault(1) ?? NamePattern.Any)
            : right.FollowsFromKeys && !NamePattern.IsPattern(place) && Covers(permission, key, writes);
    }

    public static bool IsPartOf(Permission permission, RoleRight right) =>
        GrantOf(permission) is { } grant
            ? (grant.Right.Name, grant.Target) == (right.Right, right.Target)
            : permission.RangeEnd.Equals(Keys.KeyLevel.After(permission.Key))
                && ConfigurationRight.Find(right.Right) is { FollowsFromKeys: true } known
                && known.Keys.Any(keys => permission.Key.ToStringUtf8() == $"{keys.Begin}{right.Target}/");

    private static ConfigurationGrant? GrantOf(Permission permission) =>
        permission is { PermType: Permission.Types.Type.Readwrite, RangeEnd.IsEmpty: true }
            ? ConfigurationGrant.FromKey(permission.Key.ToStringUtf8())
            : null;

    /// <summary>The keys that an action on a configuration needs, and whether it writes them.</summary>
    /// <param name="place">An application, or one environment of it.</param>
    private static (ByteString Key, bool Writes) Needed(string rightName, string place)
    {
        // If the right includes writing, only the keys that it writes decide. The other keys are only read together
        // with those.
        var (begin, writes) = ConfigurationRight
            .All.Single(right => right.Name == rightName)
            .Keys.OrderByDescending(static keys => keys.Writes)
            .First();
        return (ByteString.CopyFromUtf8($"{begin}{place.ToLowerInvariant().TrimEnd('/')}/"), writes);
    }

    /// <summary>Whether a permission is enough for all keys with a prefix.</summary>
    private static bool Covers(Permission permission, ByteString prefix, bool writes)
    {
        var isOfKind =
            permission.PermType == Permission.Types.Type.Readwrite
            || permission.PermType == (writes ? Permission.Types.Type.Write : Permission.Types.Type.Read);
        var end = permission.RangeEnd;
        var isEndless = end.Length == 1 && end[0] == 0;
        return isOfKind
            && !end.IsEmpty
            && permission.Key.Span.SequenceCompareTo(prefix.Span) <= 0
            && (isEndless || end.Span.SequenceCompareTo(Keys.KeyLevel.After(prefix).Span) >= 0);
    }

    private static string? Below(string key, string folder) =>
        key.StartsWith(folder, StringComparison.Ordinal) ? key[folder.Length..] : null;

    private static string Place(string below) =>
        NamePattern.IsPattern(below) ? $"{below.TrimEnd('/')} (no effect; grant it again)"
        : below.TrimEnd('/') is { Length: > 0 } place ? place
        : "all applications";

    private static string Range(ByteString key, ByteString end)
    {
        var text = Keys.KeyText.Of(key);
        return end.IsEmpty ? $"the key {text}"
            : end.Equals(Keys.KeyLevel.After(key))
                ? key.IsEmpty || (key.Length == 1 && key[0] == 0) ? "all keys"
                    : $"keys that begin with {text}"
            : end.Length == 1 && end[0] == 0
                ? key.Length == 1 && key[0] == 0 ? "all keys"
                    : $"keys from {text} on"
            : $"keys from {text} up to {Keys.KeyText.Of(end)}";
    }
}
