using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Configuration.Secrets;

/// <summary>Tells a publisher who will not get the secrets of a release. That needs the other members, so it cannot be
/// a stage of the pipeline.</summary>
/// <param name="server">The store with the rights of the server.</param>
public sealed class SecretWarnings(ConfigStore server, FleetInstances fleet, SecretsAdministration administration)
{
    /// <summary>A fleet can have a user for each instance.</summary>
    private const int UsersListed = 10;

    /// <summary>The release may be committed already, so a failure becomes a warning.</summary>
    public async Task<IReadOnlyList<string>> OfAsync(
        ConfigStore store,
        ChangeSet change,
        ReleaseOutcome outcome,
        CancellationToken cancellation
    )
    {
        store.Context?.ReleasePermit();
        var warnings = administration
            .Members(store.View())
            .Where(static one => one.Problem.Length > 0)
            .Select(static one => $"The member {one.Name} lacks a key for secrets. See 'concord secrets status'.")
            .ToList();
        try
        {
            warnings.AddRange(await OfInstancesAsync(store, change, cancellation));
        }
        catch (Exception e) when (e is StoreException or ConfigException)
        {
            warnings.Add($"The right read-secrets of the connected instances was not checked: {e.Message}");
        }

        return outcome.Revision == 0
            ? warnings
            : [.. warnings, .. await administration.AwaitProtectionAsync(store, change.Paths, cancellation)];
    }

    private async Task<List<string>> OfInstancesAsync(
        ConfigStore store,
        ChangeSet change,
        CancellationToken cancellation
    )
    {
        if (!store.View().Auth.IsEnabled)
        {
            return [];
        }

        // The publisher of shared settings may have no rights on their importers.
        var (instances, _) = await fleet.ListAsync(server, null, null, cancellation);
        return await store.RunAsync(
            WorkClass.ConfigRead,
            state =>
                Refusals(
                        state.With(change.Documents.Select(static one => new PlannedChange(one.Path, one.After))),
                        change,
                        instances
                    )
                    .GroupBy(static one => (one.User, one.Scope), static one => one.Instances)
                    .Take(UsersListed)
                    .Select(static same =>
                        $"{same.Sum()} connected {(same.Sum() == 1 ? "instance" : "instances")} "
                        + (same.Key.User is { } user ? $"of the user {user} " : "of applications that you cannot see ")
                        + $"may not read the secrets of {same.Key.Scope}, and will get no new settings until "
                        + $"'concord role grant-config ROLE read-secrets {same.Key.Scope}'."
                    )
                    .ToList(),
            cancellation
        );
    }

    /// <returns>The user is null if the publisher may not see the instances.</returns>
    private static IEnumerable<(string? User, string Scope, int Instances)> Refusals(
        ConfigState after,
        ChangeSet change,
        IEnumerable<ConnectedInstance> instances
    )
    {
        var changed = change.Paths.Select(static path => new Scope(path.Application, path.Environment)).ToHashSet();
        var secretKeys = change
            .Documents.SelectMany(
                static one => SecretSealer.SecretsOf(one.Path, one.After),
                static (one, secret) => (one.Path, secret.Key)
            )
            .ToLookup(static one => SecretSealer.WithoutIndexes(one.Key), static one => one.Path, KeyText.Identity);
        return from family in instances.GroupBy(static one => one.Status.View.With(Labels.Empty))
            let layers = ViewLayers.Of(after, family.Key)
            where changed.Overlaps(layers.Scopes)
            let isVisible = after.Rights.MayReadSome(family.Key.Application, family.Key.Environment)
            from view in family.GroupBy(one => family.Key.With(one.Labels.Only(layers.AskedLabels)))
            let sources = SourcesOf(ResolvedView.Of(after, view.Key)).Where(after.Rights.MayRead).ToList()
            from user in view.CountBy(static one => one.Status.User)
            let rights = RightsOf(after.Store, user.Key)
            from path in sources.Where(path => rights?.MayReadSecrets(path) == false).Take(1)
            select (isVisible ? user.Key : null, $"{path.Application}/{path.Environment}", user.Value);

        // A key that becomes secret is also encrypted in earlier releases.
        IEnumerable<ConfigPath> SourcesOf(ResolvedView view) =>
            view.Key.Release == 0
                ? ViewSecrets.Of(view)?.Sources ?? []
                : (
                    from setting in view.Settings
                    let path = view.Layers.Layers[setting.Raw.Layer].Head.Path
                    where secretKeys[SecretSealer.WithoutIndexes(setting.Key)].Contains(path)
                    select path
                ).Distinct();
    }

    private static ConfigRights? RightsOf(KeySpaceView view, string user) =>
        view.Auth.Identify(new(user, view.Auth.Revision), out var rights) == StoreError.None
            ? new(rights!, user)
            : null;
}
