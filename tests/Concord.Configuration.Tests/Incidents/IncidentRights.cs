using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Store;
using Concord.Tests.Configs;

namespace Concord.Tests.Incidents;

/// <summary>The grants and shares of an <see cref="IncidentModel"/>, and what they allow.</summary>
internal sealed class IncidentRights
{
    /// <summary>The users of services, each with the environment of shop that it may always read.</summary>
    public static readonly Dictionary<string, string> Services = new()
    {
        ["web"] = "prod",
        ["zone"] = "prod",
        ["test"] = "dev",
    };

    /// <summary>Bob publishes shared settings without seeing their importer. Eve edits the importer.</summary>
    private readonly HashSet<(string User, ConfigurationGrant Grant)> _grants =
    [
        .. Services.Select(static one => (one.Key, Grant("read", $"shop/{one.Value}"))),
        ("bob", Grant("owner", "common")),
        ("bob", Grant("emergency", "common")),
        ("eve", Grant("edit", "shop/default")),
        ("eve", Grant("edit", "shop/dev")),
    ];

    /// <summary>The patterns that common is shared with. Mail is never shared.</summary>
    public HashSet<string> Shares { get; set; } = [];

    /// <summary>Counts the changes of grants and shares.</summary>
    public int Changes { get; set; }

    public bool IsShared => Shares.Contains("shop") || Shares.Contains("sh*");

    /// <summary>The grants that a service may have or lack.</summary>
    public static ConfigurationGrant[] Optional(string user) =>
        [
            Grant("read-secrets", $"shop/{Services[user]}"),
            Grant("read", $"common/{Services[user]}"),
            Grant("read-secrets", $"common/{Services[user]}"),
            Grant("read", "mail"),
        ];

    public static RequestContext Request(ConfigCentre centre, string user) =>
        new(centre.Admission) { Caller = new(user, long.MaxValue) };

    /// <summary>Adds the users with their present grants, and enables access control.</summary>
    public void Install(ConfigCentre centre)
    {
        string[] roots = ["root", "ann", "max"];
        var users = _grants.Select(static one => one.User).Distinct().ToList();
        AuthChange[] changes =
        [
            .. roots.Concat(users).Select(static user => new AddUser(user, "", true)),
            .. roots.Select(static user => new GrantRole(user, "root")),
            .. users.Select(static user => new AddRole(user)),
            .. users.Select(static user => new GrantRole(user, user)),
            .. _grants.Select(static one => new GrantPermission(one.User, StoredGrants.PermissionOf(one.Grant))),
            new EnableAuth(new byte[32], 0),
        ];
        Assert.True(centre.Bare.Apply(new AuthCommand(new AuthBatch(changes))).IsOk);
    }

    /// <returns>False if the grant was revoked.</returns>
    public bool Toggle(ConfigCentre centre, string user, ConfigurationGrant grant)
    {
        var isGranted = _grants.Add((user, grant)) || !_grants.Remove((user, grant));
        Apply(centre, user, grant, isGranted);
        return isGranted;
    }

    /// <summary>Changes only the store. What this class allows stays the same.</summary>
    public void Apply(ConfigCentre centre, string user, ConfigurationGrant grant, bool isGranted)
    {
        var permission = StoredGrants.PermissionOf(grant);
        AuthChange change = isGranted
            ? new GrantPermission(user, permission)
            : new RevokePermission(user, permission.Range);
        Assert.True(centre.Bare.Apply(new AuthCommand(change) { Caller = Caller.Server }).IsOk);
        Changes++;
    }

    /// <summary>Each grant includes reading, and the defaults.</summary>
    public bool Holds(string user, string application, string environment, bool isSecret) =>
        _grants.Any(one =>
            one.User == user
            && one.Grant.Application == application
            && (one.Grant.Environment is "*" || one.Grant.Environment == environment || environment == "default")
            && (!isSecret || one.Grant.Right == ConfigurationRight.ReadSecrets)
        );

    /// <summary>True if a share gives the user this layer, provided that shop imports it in the environment.</summary>
    public bool IsSharedIn(string user, string environment, ConfigPath layer, bool isSecret) =>
        IsShared
        && layer is { Application: "common", Name: "application" }
        && (layer.Environment == "default" || layer.Environment == environment)
        && Holds(user, "shop", environment, isSecret);

    private static ConfigurationGrant Grant(string right, string target) =>
        ConfigurationGrant.Parse(ConfigurationRight.Find(right)!, target);
}
