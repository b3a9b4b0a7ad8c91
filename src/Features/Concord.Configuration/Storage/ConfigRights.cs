using System.Text;
using Concord.Configuration.Model;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Store;

namespace Concord.Configuration.Storage;

/// <summary>
/// The permissions of a caller for configurations. They follow from its permissions for two kinds of keys. For the key
/// of a head, read permission shows the published settings, and write permission allows publishing. For the key of a
/// draft, read permission shows the draft, and write permission allows editing. Patterns and all further rights come
/// from <see cref="StoredGrants"/>.
/// </summary>
public sealed class ConfigRights
{
    private static readonly string[] Folders = [ConfigurationRight.Published, ConfigurationRight.Drafts];

    private readonly AccessRights _rights;
    private readonly string _user;
    private readonly Shares _shares;

    /// <param name="user">The name for refusals.</param>
    /// <param name="store">The state that the permissions are from. It is not kept.</param>
    public ConfigRights(AccessRights rights, string user, KeySpaceView store)
        : this(rights, user, Shares.InForce(store)) { }

    private ConfigRights(AccessRights rights, string user, Shares shares) =>
        (_rights, _user, _shares) = (rights, user, shares);

    public static ConfigRights Everything { get; } = new(AccessRights.Everything, "", new Shares([]));

    public bool IsSignedIn => _user.Length > 0;

    public bool IsRoot => _rights.IsRoot;

    private IEnumerable<ConfigurationGrant> Grants => _rights.Roles.SelectMany(StoredGrants.Of);

    /// <summary>The rights of any user. Null if there is no such user.</summary>
    public static ConfigRights? Of(KeySpaceView store, string user) =>
        store.Auth.Identify(new(user, store.Auth.Revision), out var rights) == StoreError.None
            ? new(rights!, user, store)
            : null;

    /// <summary>True if an owner has shared an application with this importer. It is the same for all users.</summary>
    public bool IsShared(string application, string importer) => _shares.Open(application, importer);

    public bool MayRead(ConfigPath path) => Allows(Access.Read, Head(path));

    public bool MayReadDraft(ConfigPath path) => Allows(Access.Read, Draft(path));

    public bool MayEdit(ConfigPath path) => Allows(Access.Write, Draft(path));

    public bool MayPublish(ConfigPath path) => Allows(Access.Write, Head(path));

    public bool MayReadSecrets(ConfigPath path) =>
        Has(ConfigurationRight.ReadSecrets, path.Application, path.Environment);

    /// <summary>True if the caller has a right on a whole environment, or with "*" on all of them.</summary>
    public bool Has(ConfigurationRight right, string application, string environment) =>
        IsRoot
        || GrantOf(right, application, environment) is not null
        || (
            new ConfigurationGrant(right, application, environment) is { IsKeyRanges: true } plain
            && Deciding(plain) is var (access, range)
            && _rights.Allows(access, range)
        );

    /// <summary>As <see cref="Has"/>, but reading, editing or publishing a part is enough.</summary>
    /// <param name="environment">Null for any environment.</param>
    public bool HasSome(ConfigurationRight right, string application, string? environment)
    {
        var (heads, drafts) = environment is null
            ? (ConfigKeys.Heads(application), ConfigKeys.Drafts(application))
            : (ConfigKeys.Heads(application, environment), ConfigKeys.Drafts(application, environment));
        return Has(right, application, environment ?? NamePattern.Any)
            || (right == ConfigurationRight.Read && AllowsSome(Access.Read, heads))
            || (right == ConfigurationRight.Edit && AllowsSome(Access.Write, drafts))
            || (right == ConfigurationRight.Publish && AllowsSome(Access.Write, heads));
    }

    public bool MayEditAnything() =>
        _rights.AllowsSome(Access.Write, KeyRange.Prefix(Encoding.UTF8.GetBytes(ConfigurationRight.Drafts)))
        || Grants.Any(static one => one.Right.Keys.Contains((ConfigurationRight.Drafts, true)));

    public void Require(ConfigurationRight right, string application, string environment)
    {
        if (!Has(right, application, environment))
        {
            var target = new ConfigurationGrant(right, application, environment).Target;
            throw Denied($"use the right {right.Name} on", target, (target, null), right);
        }
    }

    /// <summary>True if the caller owns a part of the applications that a grant is for.</summary>
    public bool OwnsPartOf(ConfigurationGrant grant)
    {
        return IsRoot
            || Grants.Any(own =>
                own.Right == ConfigurationRight.Owner
                && Overlap(own.Application, grant.Application)
                && Overlap(own.Environment, grant.Environment)
            );

        static bool Overlap(string one, string other) =>
            NamePattern.Matches(one, other) || NamePattern.Matches(other, one);
    }

    public void RequireReadSecrets(ConfigPath path) =>
        Require(MayReadSecrets(path), "read the secrets of", path, ConfigurationRight.ReadSecrets);

    /// <summary>Requires a right, and returns the permission that the store must check again at the commit.</summary>
    public RequiredRight ToUse(ConfigurationRight right, string application, string environment)
    {
        Require(right, application, environment);
        var asked = new ConfigurationGrant(right, application, environment);
        return GrantOf(right, application, environment) is { } grant ? Holding(grant)
            : asked.IsKeyRanges ? Deciding(asked)
            : Holding(asked);
    }

    /// <summary>The store knows no patterns. So where a grant gives the access, it checks that grant.</summary>
    public IReadOnlyList<RequiredRight> AsGranted(IReadOnlyList<RequiredRight> required) =>
        [
            .. required.Select(one =>
                !_rights.Allows(one.Access, one.Range) && GrantOf(one.Access, one.Range) is { } grant
                    ? Holding(grant)
                    : one
            ),
        ];

    /// <summary>
    /// True if the caller may see at least something there. Then the caller may also know that other things do not
    /// exist.
    /// </summary>
    public bool MayReadSome(string application, string? environment) =>
        AllowsSome(
            Access.Read,
            environment is null ? ConfigKeys.Heads(application) : ConfigKeys.Heads(application, environment)
        )
        || AllowsSome(
            Access.Read,
            environment is null ? ConfigKeys.Drafts(application) : ConfigKeys.Drafts(application, environment)
        );

    public void RequireSome(string application, string? environment)
    {
        if (!MayReadSome(application, environment))
        {
            throw Denied(
                "read",
                environment is null ? application : $"{application}/{environment}",
                new(application, environment),
                ConfigurationRight.Read
            );
        }
    }

    /// <summary>Refuses callers who may see no draft there. An empty list would tell them that there is none.</summary>
    public void RequireSomeDrafts(string application, string environment)
    {
        if (!AllowsSome(Access.Read, ConfigKeys.Drafts(application, environment)))
        {
            throw Denied(
                "read the drafts of",
                $"{application}/{environment}",
                (application, environment),
                ConfigurationRight.Edit
            );
        }
    }

    public bool MayPublishSome(ReleaseTarget target) =>
        target.Name is null
            ? AllowsSome(Access.Write, ConfigKeys.Heads(target.Application, target.Environment))
            : MayPublish(new(target.Application, target.Environment, target.Name, target.Selector));

    /// <summary>Call this before a publish is planned, because the errors of the plan show what exists.</summary>
    public void RequirePublishSome(ReleaseTarget target)
    {
        if (target.Name is not null)
        {
            RequirePublish(new(target.Application, target.Environment, target.Name, target.Selector));
        }
        else if (!MayPublishSome(target))
        {
            throw Denied(
                "publish",
                target.ToString(),
                new(target.Application, target.Environment),
                ConfigurationRight.Publish
            );
        }
    }

    /// <summary>
    /// Checks the configurations of a release. If the request names only environments, the server has found the
    /// configurations itself. Then a refusal names only those that the user may see.
    /// </summary>
    public void RequirePublish(IEnumerable<ConfigPath> found, IReadOnlyList<ReleaseTarget> targets)
    {
        foreach (var path in found.Where(path => !MayPublish(path)))
        {
            if (
                MayRead(path)
                || MayReadDraft(path)
                || targets.Any(target => target.Name is not null && target.Includes(path))
            )
            {
                RequirePublish(path);
            }

            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.PermissionDenied,
                    "The release would contain configurations that the user may not publish.",
                    "targets",
                    "Name the configurations that you mean, such as orders/prod/limits."
                )
            );
        }
    }

    /// <summary>If only the defaults serve an environment, the right to read the defaults is enough.</summary>
    public void RequireSomeView(string application, string environment)
    {
        if (!MayReadSome(application, ConfigNames.DefaultEnvironment))
        {
            RequireSome(application, environment);
        }
    }

    public void RequireRead(ConfigPath path) => Require(MayRead(path), "read", path, ConfigurationRight.Read);

    public void RequireReadDraft(ConfigPath path) =>
        Require(MayReadDraft(path), "read the draft of", path, ConfigurationRight.Edit);

    public void RequireEdit(ConfigPath path) => Require(MayEdit(path), "edit", path, ConfigurationRight.Edit);

    public void RequirePublish(ConfigPath path) =>
        Require(MayPublish(path), "publish", path, ConfigurationRight.Publish);

    /// <summary>
    /// Requires the right to read what a new import names, because the publisher can then use it and see it in errors.
    /// The refusal is the same whether such a configuration exists or not. A share allows importing the default
    /// configuration. The others stay closed until somebody who may read them imports them.
    /// </summary>
    public void RequireImport(ConfigPath imports, Import import, IEnumerable<PublishedHead> found)
    {
        if (import.Name == ConfigNames.DefaultName && IsShared(import.Application, imports.Application))
        {
            return;
        }

        var named = new ConfigPath(import.Application, imports.Environment, import.Name, Labels.Empty);
        if (
            !(MayRead(named) || MayRead(named with { Environment = ConfigNames.DefaultEnvironment }))
            || !found.All(head => MayRead(head.Path))
        )
        {
            throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.PermissionDenied,
                    $"{imports} imports '{import}', which the user may not read.",
                    "targets",
                    $"Publishing an import needs read permission on what it names, for its defaults and "
                        + $"every environment ('concord role grant-config ROLE read {import.Application}')."
                        + (
                            import.Name == ConfigNames.DefaultName
                                ? $" Or an owner shares it: "
                                    + $"'concord config share {import.Application} --with {imports.Application}'."
                                : ""
                        )
                )
            );
        }
    }

    public static IReadOnlyList<RequiredRight> ToEdit(ConfigPath path) => [new(Access.Write, Draft(path))];

    public static IReadOnlyList<RequiredRight> ToPublish(IEnumerable<ConfigPath> paths) =>
        [.. paths.Select(path => new RequiredRight(Access.Write, Head(path)))];

    /// <summary>
    /// The error if the credentials of the caller were not accepted, or if a refusal names no single key.
    /// </summary>
    public static ConfigException Refused(StoreError error)
    {
        var (_, message, remedy) = AuthRefusals.Of(error).Describe();
        return new(
            new ConfigError(
                error == StoreError.PermissionDenied
                    ? ConfigErrorCode.PermissionDenied
                    : ConfigErrorCode.Unauthenticated,
                message,
                "",
                remedy
            )
        );
    }

    /// <summary>For planning what the caller may only ask for. Authors are still compared with the user.</summary>
    internal ConfigRights Unrestricted() => new(AccessRights.Everything, _user, new Shares([]));

    /// <summary>The same permissions with other shares, for a preview.</summary>
    internal ConfigRights With(Shares shares) => new(_rights, _user, shares);

    /// <param name="right">The right to read, or to read secrets.</param>
    internal ConfigError ReadRefusal(ConfigPath path, ConfigurationRight right) =>
        Denied(
            right == ConfigurationRight.Read ? "read" : "read the secrets of",
            path.Text,
            (path.Application, path.Environment),
            right
        ).Error;

    private bool Allows(Access access, KeyRange key) => _rights.Allows(access, key) || GrantOf(access, key) is not null;

    private bool AllowsSome(Access access, KeyRange prefix) =>
        _rights.AllowsSome(access, prefix) || GrantOf(access, prefix, isPartEnough: true) is not null;

    private ConfigurationGrant? GrantOf(ConfigurationRight right, string application, string environment) =>
        Grants.FirstOrDefault(grant => grant.Gives(right, application, environment));

    /// <param name="keys">A head or a draft, or all those of an application or environment.</param>
    private ConfigurationGrant? GrantOf(Access access, KeyRange keys, bool isPartEnough = false)
    {
        var key = Encoding.UTF8.GetString(keys.Start.Span);
        var begin = Array.Find(Folders, folder => key.StartsWith(folder, StringComparison.Ordinal));
        if (begin is null || key[begin.Length..].Split('/', 3) is not [var application, var named, ..])
        {
            return null;
        }

        var environment =
            named.Length > 0 ? named
            : isPartEnough ? null
            : NamePattern.Any;
        return Grants.FirstOrDefault(grant => grant.GivesKeys(begin, access != Access.Read, application, environment));
    }

    private static RequiredRight Holding(ConfigurationGrant grant) =>
        new(Access.ReadWrite, StoredGrants.PermissionOf(grant).Range);

    /// <summary>If a right includes writing, the keys that it writes decide.</summary>
    private static RequiredRight Deciding(ConfigurationGrant grant)
    {
        var (begin, writes) = grant.Right.Keys.MaxBy(static keys => keys.Writes);
        return new(
            writes ? Access.Write : Access.Read,
            KeyRange.Prefix(Encoding.UTF8.GetBytes($"{begin}{grant.Target}/"))
        );
    }

    private void Require(bool isAllowed, string verb, ConfigPath path, ConfigurationRight right)
    {
        if (!isAllowed)
        {
            throw Denied(verb, path.Text, new(path.Application, path.Environment), right);
        }
    }

    /// <param name="scope">What the missing right is for. Without an environment it is for all of them.</param>
    private ConfigException Denied(
        string verb,
        string what,
        (string Application, string? Environment) scope,
        ConfigurationRight right
    ) =>
        right == ConfigurationRight.Publish
        && scope is (var application, { } environment)
        && MayEdit(new(application, environment, ConfigNames.DefaultName, Labels.Empty))
            ? Refusal.Of(
                ConfigErrorCode.PermissionDenied,
                $"Request review: user {_user} may edit but may not publish {what}.",
                $"Use 'concord review request {application}/{environment} -m TEXT'."
            )
            : new(
                new ConfigError(
                    ConfigErrorCode.PermissionDenied,
                    $"Permission denied: user {_user} may not {verb} {what}.",
                    "",
                    $"Ask for a role with this permission: 'concord role grant-config ROLE {right.Name} "
                        + $"{scope.Application}{(scope.Environment is null ? "" : $"/{scope.Environment}")}' grants it."
                )
            );

    private static KeyRange Head(ConfigPath path) => KeyRange.Single(ConfigKeys.Head(path));

    private static KeyRange Draft(ConfigPath path) => KeyRange.Single(ConfigKeys.Draft(path));
}
