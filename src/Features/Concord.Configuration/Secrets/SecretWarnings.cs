using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.Configuration.Secrets;

/// <summary>Tells a publisher who will not get the secrets of a release. That needs the other members, so it cannot be
/// a stage of the pipeline.</summary>
public sealed class SecretWarnings(FleetInstances fleet, SecretsAdministration administration)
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
            warnings.AddRange(await OfInstancesAsync(store, change, outcome.Plan.Reaches, cancellation));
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
        IReadOnlyList<Scope> reached,
        CancellationToken cancellation
    )
    {
        if (!store.View().Auth.IsEnabled)
        {
            return [];
        }

        var applications = reached.Select(static scope => scope.Application).ToHashSet();
        var only = applications.Count == 1 ? applications.First() : null;
        var (instances, _) = await fleet.ListAsync(store, only, null, cancellation);
        return await store.RunAsync(
            WorkClass.ConfigRead,
            state =>
                Refusals(
                        state.With(change.Documents.Select(static one => new PlannedChange(one.Path, one.After))),
                        instances.Where(one =>
                            applications.Contains(one.Status.View.Application) && one.Status.View.Release == 0
                        )
                    )
                    .GroupBy(static one => (one.User, one.Scope), static one => one.Instances)
                    .Take(UsersListed)
                    .Select(static same =>
                        $"{same.Sum()} connected {(same.Sum() == 1 ? "instance" : "instances")} "
                        + $"of the user {same.Key.User} "
                        + $"may not read the secrets of {same.Key.Scope}, and will get no new settings until "
                        + $"'concord role grant-config ROLE read-secrets {same.Key.Scope}'."
                    )
                    .ToList(),
            cancellation
        );
    }

    private static IEnumerable<(string User, string Scope, int Instances)> Refusals(
        ConfigState after,
        IEnumerable<ConnectedInstance> instances
    ) =>
        from family in instances.GroupBy(static one => one.Status.View.With(Labels.Empty))
        let asked = ViewLayers.Of(after, family.Key).AskedLabels
        from view in family.GroupBy(one => family.Key.With(one.Labels.Only(asked)))
        let sources = ViewSecrets.Of(ResolvedView.Of(after, view.Key))?.Sources.Where(after.Rights.MayRead).ToList()
            ?? []
        from user in view.CountBy(static one => one.Status.User)
        let rights = RightsOf(after.Store, user.Key)
        from path in sources.Where(path => rights?.MayReadSecrets(path) == false).Take(1)
        select (user.Key, $"{path.Application}/{path.Environment}", user.Value);

    private static ConfigRights? RightsOf(KeySpaceView view, string user) =>
        view.Auth.Identify(new(user, view.Auth.Revision), out var rights) == StoreError.None
            ? new(rights!, user)
            : null;
}
