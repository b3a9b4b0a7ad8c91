using Concord.Http;
using Concord.Registry;
using Concord.Registry.Model;

namespace Concord.Api.Compatible.Eureka;

/// <summary>The calls that read. Every client polls for the whole fleet, so those share their work.</summary>
internal sealed class EurekaLists(
    AdapterRegistry registry,
    EurekaFleet fleet,
    SharedAnswers shared,
    LeaderMonitor leader
)
{
    private static readonly InstanceQuery Everything = InstanceQuery.OfServices("", "");

    public Task AllAsync(HttpContext http) =>
        FromFleetAsync(http, static (format, view, all) =>
            EurekaDocument.OfList(format, view.All(all), view.StatusCounts)
        );

    public Task DeltaAsync(HttpContext http)
    {
        leader.RefuseIfCutOff();
        return FromFleetAsync(http, static (format, view, all) =>
            EurekaDocument.OfList(format, view.Delta(all), view.StatusCounts)
        );
    }

    public Task VipAsync(HttpContext http, Func<EurekaEntry, string> addressesOf)
    {
        var vip = http.PathPart("vip");
        return FromFleetAsync(http, (format, view, all) =>
        {
            var listed = view.All(all)
                .SelectMany(static one => one.Present)
                .Where(one => addressesOf(one).Split(',').Contains(vip, StringComparer.OrdinalIgnoreCase))
                .ToList();
            var counts = EurekaDocument.StatusCounts(listed.CountBy(static one => one.Status));
            return EurekaDocument.OfList(format, EurekaApplication.Of(listed), counts);
        });
    }

    public Task ApplicationAsync(HttpContext http) =>
        FromServiceAsync(http, static (format, listed) =>
            listed.Length > 0
                ? EurekaDocument.Of(format, new EurekaApplication(listed[0].Name.App, listed))
                : throw EurekaApi.Unknown("application")
        );

    public Task InstanceAsync(HttpContext http)
    {
        var id = http.PathPart("id");
        return http.PathPart("app").Length > 0
            ? FromServiceAsync(http, Find)
            : FromFleetAsync(http, (format, view, all) =>
                Find(format, view.All(all).SelectMany(static one => one.Present))
            );

        EurekaDocument Find(EurekaFormat format, IEnumerable<EurekaEntry> listed) =>
            EurekaDocument.Of(
                format,
                listed.FirstOrDefault(one => one.Name.Id == id || one.Instance.Id == id)
                    ?? throw EurekaApi.Unknown("instance")
            );
    }

    /// <summary>The reader refuses a caller who may not see the service.</summary>
    private async Task FromServiceAsync(HttpContext http, Func<EurekaFormat, EurekaEntry[], EurekaDocument> make)
    {
        var (store, environment) = (registry.Store(http.Context()), EurekaApi.EnvironmentOf(http, registry));
        var service = EurekaRegistration.Identity(http.PathPart("app"), "", environment).Service;
        var query = registry.Query(service, "").In(environment, "environment");
        var found = (await new RegistryReader(store).InstancesAsync(query, http.RequestAborted)).Instances;
        var document = await store.Lists.RunAsync(store, _ => found.Count, _ => Make(), http.RequestAborted);
        await document.SendAsync(http);

        EurekaDocument Make()
        {
            var known = fleet.Read().Fleet;
            var entries = found.Select(one =>
                known.Find(service, one.Id) is { } entry && entry.Shows(one) ? entry : EurekaEntry.Of(one)
            );
            return make(EurekaFormat.Of(http), [.. EurekaEntry.Unique(entries.OfType<EurekaEntry>(), environment)]);
        }
    }

    private async Task FromFleetAsync(
        HttpContext http,
        Func<EurekaFormat, EurekaView, EurekaSnapshot, EurekaDocument> make
    )
    {
        var (store, environment) = (registry.Store(http.Context()), EurekaApi.EnvironmentOf(http, registry));
        await store.ReadToServeAsync(http.RequestAborted);
        var document = await store.Lists.RunAsync(store, _ => fleet.Known.Count, _ => Make(), http.RequestAborted);
        await document.SendAsync(http);

        EurekaDocument Make()
        {
            var (all, keys) = fleet.Read();
            var state = store.State(keys);
            var view = shared.Update<EurekaView>(
                state.Rights.MaySeeAll(Everything)
                    ? new Audience(environment, null, 0)
                    : new Audience(environment, store.User, keys.Auth.Revision),
                all.Version,
                earlier => new(all, state, environment, earlier),
                static view => view.HeldBytes
            );
            return make(EurekaFormat.Of(http), view, all);
        }
    }

    /// <param name="User">Null for all callers who may see every instance.</param>
    private sealed record Audience(string Environment, string? User, long AuthRevision);
}
