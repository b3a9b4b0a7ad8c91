namespace Concord.Api;

/// <summary>What a request needs before it reaches its service.</summary>
public enum Guard
{
    /// <summary>The root role. This is also the default for methods that are not listed.</summary>
    Root,

    /// <summary>Any user. The service checks the rights on the keys.</summary>
    User,

    /// <summary>Nothing. The service identifies the caller itself if it has to.</summary>
    Open,
}

/// <summary>
/// What each path needs. A new method that is not listed here needs the root role, so a forgotten entry gives nobody
/// access.
/// </summary>
public static class Guards
{
    private static readonly Dictionary<string, Guard> Paths = new(StringComparer.Ordinal)
    {
        ["/etcdserverpb.Auth/Authenticate"] = Guard.Open,
        ["/etcdserverpb.Auth/UserGet"] = Guard.User,
        ["/etcdserverpb.Auth/RoleGet"] = Guard.User,
        ["/etcdserverpb.KV/Range"] = Guard.User,
        ["/etcdserverpb.KV/RangeStream"] = Guard.User,
        ["/etcdserverpb.KV/Put"] = Guard.User,
        ["/etcdserverpb.KV/DeleteRange"] = Guard.User,
        ["/etcdserverpb.KV/Txn"] = Guard.User,
        ["/etcdserverpb.Watch/Watch"] = Guard.Open,
        ["/etcdserverpb.Lease/LeaseGrant"] = Guard.User,
        ["/etcdserverpb.Lease/LeaseRevoke"] = Guard.User,
        ["/etcdserverpb.Lease/LeaseKeepAlive"] = Guard.User,
        ["/etcdserverpb.Lease/LeaseTimeToLive"] = Guard.User,
        ["/etcdserverpb.Lease/LeaseLeases"] = Guard.User,
        ["/etcdserverpb.Cluster/MemberList"] = Guard.User,
        ["/etcdserverpb.Maintenance/Status"] = Guard.User,
        ["/etcdserverpb.Maintenance/Alarm"] = Guard.User,
        ["/concord.v1.Cluster/ListMembers"] = Guard.User,
        ["/concord.v1.Gossip/ListGossipMembers"] = Guard.User,
        ["/grpc.health.v1.Health/Check"] = Guard.Open,
        ["/grpc.health.v1.Health/Watch"] = Guard.Open,
    };

    /// <summary>
    /// Each entry covers all paths below it. These are whole services, and pages for probes and people that show no
    /// data.
    /// </summary>
    private static readonly (PathString Path, Guard Guard)[] Folders =
    [
        ("/v3lockpb.Lock", Guard.User),
        ("/v3electionpb.Election", Guard.User),
        ("/concord.v1.Configs", Guard.User),
        ("/concord.v1.Registry", Guard.User),
        ("/v1", Guard.User),
        ("/grpc.reflection.v1.ServerReflection", Guard.Open),
        ("/grpc.reflection.v1alpha.ServerReflection", Guard.Open),
        // The gateway calls the API of this server with the credentials of the request, and the gate checks that call.
        ("/v3", Guard.Open),
        ("/health", Guard.Open),
        ("/livez", Guard.Open),
        ("/readyz", Guard.Open),
        ("/version", Guard.Open),
        ("/metrics", Guard.Open),
        ("/openapi", Guard.Open),
        ("/docs", Guard.Open),
        // Its pages call the API of this server as the user who has signed in, and the gate checks those calls.
        ("/console", Guard.Open),
    ];

    /// <summary>
    /// These calls end at once, or their services watch the permissions themselves. Those services must do more than
    /// end the call. All other calls are ended when their caller loses the permission (<see cref="OpenCalls"/>).
    /// </summary>
    private static readonly PathString[] LookingAfterThemselves =
    [
        "/etcdserverpb.KV",
        "/etcdserverpb.Auth",
        "/concord.v1.Configs/Watch",
        "/concord.v1.Registry/Watch",
        "/concord.v1.Registry/Register",
    ];

    /// <summary>These calls show only the state of the members. Operators need them if a member cannot join.</summary>
    private static readonly HashSet<string> AboutMembers = new(StringComparer.Ordinal)
    {
        "/etcdserverpb.Cluster/MemberList",
        "/etcdserverpb.Maintenance/Status",
        "/etcdserverpb.Maintenance/Alarm",
        "/concord.v1.Cluster/ListMembers",
        "/concord.v1.Gossip/ListGossipMembers",
    };

    /// <summary>True if a call can show data or change something, so that old rights must not decide it.</summary>
    public static bool NeedsPresentRights(PathString path) =>
        Of(path) == Guard.Open
            ? path.StartsWithSegments("/etcdserverpb.Watch")
            : !AboutMembers.Contains(path.Value ?? "");

    public static bool LooksAfterItself(PathString path)
    {
        foreach (var one in LookingAfterThemselves)
        {
            if (path.StartsWithSegments(one, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }

    public static Guard Of(PathString path)
    {
        if (path.Value is { } text && Paths.TryGetValue(text, out var guard))
        {
            return guard;
        }

        foreach (var folder in Folders)
        {
            if (path.StartsWithSegments(folder.Path))
            {
                return folder.Guard;
            }
        }

        return Guard.Root;
    }
}
