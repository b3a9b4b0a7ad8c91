using Concord.Cli.Access;
using Concord.Cli.Kv;
using Concord.Client.Kv;
using Concord.Protocol.V1;

namespace Concord.Cli.AccessFiles;

/// <summary>One line of a role in an access file, and the permissions that a server stores for it.</summary>
/// <param name="Field">configs, services or keys.</param>
internal sealed record RoleRight(string Field, string Text, IReadOnlyList<KeyPermission> Permissions)
{
    public const string Configs = "configs";
    public const string Services = "services";
    public const string Keys = "keys";

    private const string Instances = "/concord/registry/instances/";
    private const string Environments = "/concord/registry/environments/";
    private const string Maintenance = "/concord/registry/maintenance/instances/";

    public static IReadOnlyList<string> ServiceRights { get; } = ["register", "discover", "maintain"];

    /// <summary>Set for a right on configurations.</summary>
    public ConfigurationGrant? Grant { get; private init; }

    public static RoleRight Of(ConfigurationGrant grant) =>
        new(Configs, $"{grant}", ConfigPermissions.Of(grant.Target, grant.Right.Name)) { Grant = grant };

    public static RoleRight Of(KeyPermission permission)
    {
        var (range, start) = (permission.Range, permission.Range.Start);
        var isPrefix = range == KeyRange.Prefix(start);
        var encoding = KvEncoding.Text.ForJson(start, isPrefix ? default : range.End);
        var keys = range switch
        {
            { IsSingle: true } => $"key: {Text(start)}",
            _ when range == KeyRange.All => "prefix: \"\"",
            _ when isPrefix => $"prefix: {Text(start)}",
            _ when range == KeyRange.From(start) => $"from: {Text(start)}",
            _ => $"from: {Text(start)}, to: {Text(range.End)}",
        };
        var coded = encoding == KvEncoding.Text ? "" : $", encoding: {KvEncodings.NameOf(encoding)}";
        return new(Keys, $"{{access: {PermissionText.WordOf(permission.Access)}, {keys}{coded}}}", [permission]);

        string Text(KvBytes bytes) => AccessWriter.Quoted(encoding.Exact(bytes));
    }

    /// <summary>Null if no range of keys expresses the target.</summary>
    /// <param name="target">SERVICE or SERVICE/ENV. The service may end with *, and ENV may be a pattern.</param>
    public static RoleRight? OnServices(string right, string target)
    {
        var parts = target.Split('/');
        var isPattern = parts[0].EndsWith('*');
        var start = isPattern ? parts[0][..^1] : parts[0];
        if (
            !(IsName(start) || parts[0] == NamePattern.Any)
            || !parts.Skip(1).All(static name => IsName(name.Replace('*', 'x')))
        )
        {
            return null;
        }

        var services = isPattern ? start : $"{start}/";
        KeyRange? range = (right, parts) switch
        {
            ("maintain", [_]) => KeyRange.Prefix(Maintenance + services),
            (_, [_]) => KeyRange.Prefix(Instances + services),
            (not "maintain", [_, var name]) when isPattern => KeyRange.Prefix($"{Environments}{name}/{start}"),
            (not "maintain", [_, var name]) => KeyRange.Single($"{Environments}{name}/{start}"),
            _ => null,
        };
        var access = right == "discover" ? KeyAccess.Read : KeyAccess.ReadWrite;
        return range is { } keys ? new(Services, $"{right} {target}", [new(access, keys)]) : null;

        static bool IsName(string text) => Documents.Model.ConfigNames.IsName(text);
    }

    /// <summary>Lines that give exactly these permissions. What no right explains stays a permission on keys.</summary>
    public static List<RoleRight> Describe(IReadOnlyList<KeyPermission> permissions)
    {
        var (all, explained) = (new PermissionSet(permissions), new PermissionSet([]));
        var named = permissions
            .SelectMany(Candidates)
            .Where(all.Has)
            .OrderByDescending(static one => one.Permissions.Count);
        List<RoleRight> rights = [];
        foreach (var right in named.Concat(permissions.Select(Of)).Where(one => !explained.Has(one)))
        {
            rights.Add(right);
            explained.Add(right.Permissions);
        }

        return [.. rights.OrderBy(static one => one.Text, StringComparer.Ordinal)];
    }

    public override string ToString() => $"{Field}: {Text}";

    private static IEnumerable<RoleRight> Candidates(KeyPermission permission)
    {
        var key = permission.Range.Start.ToString();
        List<ConfigurationGrant?> grants = [ConfigurationGrant.FromKey(key)];
        if (Below(ConfigurationRight.Published)?.TrimEnd('/').Split('/') is [var application, .. var rest])
        {
            grants.AddRange(
                ConfigurationRight
                    .All.Where(static right => right.FollowsFromKeys)
                    .Select(right => new ConfigurationGrant(right, application, rest is [var one] ? one : "*"))
            );
        }

        var services = (Below(Instances) ?? Below(Maintenance), Below(Environments)?.Split('/')) switch
        {
            ([.. var name, '/'], _) => name,
            ({ } start, _) => $"{start}*",
            (_, [var environment, var name]) => $"{name}{(permission.Range.IsSingle ? "" : "*")}/{environment}",
            _ => "",
        };
        return grants
            .OfType<ConfigurationGrant>()
            .Where(static one => one.CanMatch)
            .Select(static one => Of(ConfigurationGrant.Parse(one.Right, one.Target)))
            .Concat(ServiceRights.Select(right => OnServices(right, services)).OfType<RoleRight>());

        string? Below(string folder) => key.StartsWith(folder, StringComparison.Ordinal) ? key[folder.Length..] : null;
    }
}

/// <summary>The permissions of a role. As on a server, it has one for each range.</summary>
internal sealed class PermissionSet
{
    private readonly Dictionary<KeyRange, KeyAccess> _access = [];

    public PermissionSet(IEnumerable<KeyPermission> permissions) => Add(permissions);

    public KeyAccess this[KeyRange range]
    {
        get => _access.GetValueOrDefault(range);
        set => _access[range] = value;
    }

    public static PermissionSet Of(IEnumerable<RoleRight> rights) =>
        new(rights.SelectMany(static one => one.Permissions));

    public bool Has(RoleRight right) => right.Permissions.All(one => this[one.Range].HasFlag(one.Access));

    public void Add(IEnumerable<KeyPermission> permissions)
    {
        foreach (var one in permissions)
        {
            this[one.Range] |= one.Access;
        }
    }
}
