using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using LockedOut = Concord.Protocol.V1.SetShareResponse.Types.LockedOut;

namespace Concord.Configuration.Sharing;

/// <summary>Finds whom a change of an application's shares lets in or locks out.</summary>
internal sealed class ShareEffect(ConfigState state, string application, Shares before, Shares after)
{
    /// <summary>A fleet can have a user for each instance.</summary>
    private const int ListedMax = 1_000;

    private IReadOnlyList<long> Rollouts => field ??= [.. state.ActiveRollouts()];

    public SetShareResponse Describe(IReadOnlyList<ConnectedInstance> instances)
    {
        var importers = state
            .Importing(application)
            .Select(static list => list.Path.Application)
            .Distinct()
            .Where(IsChangedFor)
            .ToList();
        var named = importers.Where(name => state.Rights.MayReadSome(name, null)).Take(ListedMax).ToList();
        var refused = Refused(instances).ToList();
        return new()
        {
            Importers = { named },
            OtherImporters = importers.Count - named.Count,
            LockedOut =
            {
                refused
                    .Where(one => state.Rights.MayReadSome(one.View.Application, one.View.Environment))
                    .CountBy(static one => (one.View.Application, one.View.Environment, one.User))
                    .Take(ListedMax)
                    .Select(static same => new LockedOut
                    {
                        Application = same.Key.Application,
                        Environment = same.Key.Environment,
                        User = same.Key.User,
                        Instances = same.Value,
                    }),
            },
            LockedOutInstances = refused.Count,
        };
    }

    private bool IsChangedFor(string importer) =>
        before.Open(application, importer) != after.Open(application, importer);

    /// <summary>
    /// Also those that the end of a running rollout will lock out. An instance that follows several views counts
    /// once.
    /// </summary>
    private IEnumerable<InstanceStatus> Refused(IReadOnlyList<ConnectedInstance> instances) =>
        (
            from instance in instances
            where IsChangedFor(instance.Status.View.Application)
            group instance.Status by instance.Status.View.With(instance.Labels) into same
            from key in Sides(same.Key)
            let layers = ViewLayers.Find(state, key)
            where layers?.Layers.Any(layer => layer.Head.Path.Application == application) == true
            group same by key.With(key.Labels.Only(layers.AskedLabels)) into view
            let access = AccessTo(view.Key)
            from user in view.SelectMany(static same => same).GroupBy(static one => one.User)
            let rights = ConfigRights.Of(state.Store, user.Key)
            where rights is not null && access.IsGrantedTo(rights) && !access.IsGrantedTo(rights.With(after))
            from one in user
            select one
        ).DistinctBy(static one => (one.View.Application, one.View.Environment, one.User, one.Instance.Id));

    private IEnumerable<ViewKey> Sides(ViewKey view) =>
        view.Release == 0 ? Rollouts.Prepend(0).Select(view.WithStaged) : [view];

    private ViewAccess AccessTo(ViewKey key)
    {
        try
        {
            return ResolvedView.Of(state, key).DeliveryAccess;
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.TooLarge)
        {
            // An importer must not be able to prevent the end of its share.
            return ViewLayers.Of(state, key).Access;
        }
    }
}
