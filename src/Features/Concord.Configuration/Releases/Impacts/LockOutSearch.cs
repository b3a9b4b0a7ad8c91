using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>Somebody who may not get a view after a change: the instances of one user, or a role.</summary>
/// <param name="IsNew">They may get it before the change.</param>
internal sealed record Denial(ViewKey View, IReadOnlyList<(ConfigurationRight Right, Scope Scope)> Missing, bool IsNew)
{
    public IReadOnlyList<CountedInstance> Instances { get; init; } = [];

    public string? Role { get; init; }
}

/// <summary>
/// Asks <see cref="ViewAccess"/>, which authorizes each delivery, who may get a view before and after a change. It
/// ignores the rights of the caller.
/// </summary>
internal sealed class LockOutSearch(ChangeContext context)
{
    private readonly Dictionary<string, ConfigRights?> _users = [];
    private readonly Dictionary<string, bool> _hasSecrets = [];
    private readonly Dictionary<string, HashSet<string>> _importers = [];
    private readonly Dictionary<ViewKey, ViewAccess> _before = [];
    private readonly Dictionary<ViewKey, ViewAccess> _after = [];
    private bool? _mayLockOut;

    private bool IsNeeded => context.Before.Store.Auth.IsEnabled;

    /// <summary>The documents that have a secret after the change, by its key.</summary>
    private ILookup<string, ConfigPath> SecretKeys =>
        field ??= context
            .Change.Documents.SelectMany(
                static one => SecretSealer.SecretsOf(one.Path, one.After),
                static (one, secret) => (one.Path, secret.Key)
            )
            .ToLookup(static one => SecretSealer.WithoutIndexes(one.Key), static one => one.Path, KeyText.Identity);

    public IEnumerable<Denial> Among(ViewKey view, IEnumerable<CountedInstance> instances) =>
        from same in instances.Where(_ => IsNeeded).GroupBy(static one => one.User)
        let denial = RightsOf(same.Key) is { } rights ? Deny(view, rights) : null
        where denial is not null
        select denial with
        {
            Instances = [.. same],
        };

    /// <summary>A key that becomes secret is also encrypted in earlier releases.</summary>
    public IEnumerable<Denial> AmongFixed(IGrouping<ViewKey, CountedInstance> family)
    {
        if (!IsNeeded || SecretKeys.Count == 0)
        {
            return [];
        }

        var asked = ViewLayers.Of(context.Before, family.Key).AskedLabels;
        return family
            .GroupBy(one => family.Key.With(one.View.Labels.Only(asked)))
            .SelectMany(same => Among(same.Key, same))
            .Where(static one => one.IsNew);
    }

    /// <summary>The roles of services that may read an environment now, and may not afterwards.</summary>
    public IEnumerable<Denial> OfRoles(Scope scope)
    {
        var roles =
            IsNeeded && (_mayLockOut ??= HarmSigns.MayLockOut(context))
                ? ServiceRoles.In(context.Before.Store.Auth).Naming(scope.Application).Where(IsService).ToList()
                : [];
        return from view in roles.Count == 0 ? [] : ReachedViews.Of(context, scope)
            from role in roles
            let denial = Deny(view, RightsOf(role.Set.Rights))
            where denial is { IsNew: true } && ViewLayers.Of(context.Baseline, view).Layers.Count > 0
            select denial with
            {
                Role = role.Role,
            };

        // People see drafts. And a role that also names an importer needs this application only as an import.
        bool IsService((string Role, RoleSet Set) one) =>
            RightsOf(one.Set.Rights).MayReadSome(scope.Application, scope.Environment)
            && !RightsOf(one.Set.Rights)
                .MayReadDraft(new(scope.Application, scope.Environment, ConfigNames.DefaultName, Labels.Empty))
            && !one.Set.Applications.Any(named => Imports(named.Name, scope.Application));
    }

    private bool Imports(string pattern, string application)
    {
        if (!_importers.TryGetValue(application, out var importers))
        {
            _importers[application] = importers = [
                .. context.Before.Importing(application).Select(static one => one.Path.Application),
            ];
        }

        return NamePattern.IsPattern(pattern)
            ? !NamePattern.Matches(pattern, application) && importers.Any(one => NamePattern.Matches(pattern, one))
            : importers.Contains(pattern);
    }

    private Denial? Deny(ViewKey view, ConfigRights rights)
    {
        var after = After(view);
        if (after.IsGrantedTo(rights))
        {
            return null;
        }

        // A grant for an environment includes the defaults, and the right for secrets includes reading.
        var missing = after
            .Missing(rights)
            .GroupBy(static one => one.Path.Application)
            .Select(static same =>
                (
                    same.Any(static one => one.Right == ConfigurationRight.ReadSecrets)
                        ? ConfigurationRight.ReadSecrets
                        : ConfigurationRight.Read,
                    new Scope(
                        same.Key,
                        same.Select(static one => one.Path.Environment)
                            .FirstOrDefault(
                                static one => one != ConfigNames.DefaultEnvironment,
                                ConfigNames.DefaultEnvironment
                            )
                    )
                )
            );
        return new(view, [.. missing], Before(view).IsGrantedTo(rights));
    }

    private ViewAccess Before(ViewKey view) =>
        _before.TryGetValue(view, out var known)
            ? known
            : _before[view] = AccessOf(context.Baseline, view, key => ResolvedView.Of(context.Baseline, key));

    private ViewAccess After(ViewKey view) =>
        _after.TryGetValue(view, out var known)
            ? known
            : _after[view] = view.Release == 0 ? AccessOf(context.After, view, context.ViewAfter) : Encrypted(view);

    private ViewAccess AccessOf(ConfigState state, ViewKey view, Func<ViewKey, ResolvedView> resolve)
    {
        var layers = ViewLayers.Of(state, view);
        return layers.Scopes.Any(MayHaveSecrets) ? resolve(view).DeliveryAccess : layers.Access;
    }

    private ViewAccess Encrypted(ViewKey fixedView)
    {
        var view = ResolvedView.Of(context.Before, fixedView);
        var sources =
            from setting in view.Settings
            let path = view.Layers.Layers[setting.Raw.Layer].Head.Path
            where SecretKeys[SecretSealer.WithoutIndexes(setting.Key)].Contains(path)
            select path;
        return view.Layers.Access.WithSecrets(sources.Union(ViewSecrets.Of(view)?.Sources ?? []));
    }

    private bool MayHaveSecrets(Scope scope) =>
        _hasSecrets.TryGetValue(scope.Application, out var known)
            ? known
            : _hasSecrets[scope.Application] = ViewSecrets.MayBeIn(context.Before, [scope]);

    /// <summary>Null for a user that is deleted. No change of settings is the cause of that.</summary>
    private ConfigRights? RightsOf(string user) =>
        _users.TryGetValue(user, out var known)
            ? known
            : _users[user] = ServiceRoles.RightsOf(context.Before.Store.Auth, user) is { } rights
                ? RightsOf(rights)
                : null;

    private ConfigRights RightsOf(AccessRights rights) => new(rights, "", context.Before.Store);
}
