using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>Lists the clients of this member that a caller may see.</summary>
public static class LocalInstances
{
    /// <summary>The subscriptions, in no order. Null is any application or environment.</summary>
    /// <exception cref="ConfigException">There is none, and no such application or environment either.</exception>
    public static IReadOnlyList<ViewSubscription> Instances(
        this ConfigHub hub,
        ConfigStore store,
        string? application,
        string? environment
    )
    {
        var state = store.State();
        if (application is not null)
        {
            environment = environment is null ? null : state.Spelled(application, environment);
            state.Rights.RequireSome(application, environment);
        }

        var found = hub.Connected(state, application, environment);
        if (found.Count > 0 || application is null)
        {
            return found;
        }

        if (environment is null)
        {
            Existence.RequireApplication(state, application, "");
        }
        else
        {
            Existence.RequireServed(state, application, environment);
        }

        return found;
    }

    /// <summary>As <see cref="Instances"/>, without the check whether there is such an application.</summary>
    public static IReadOnlyList<ViewSubscription> Connected(
        this ConfigHub hub,
        ConfigState state,
        string? application,
        string? environment
    ) =>
        hub.Find(application, environment)
            .Where(one => state.Rights.MayReadSome(one.Key.Application, one.Key.Environment))
            .ToList();
}
