using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Retention;

/// <summary>The pins that publishers set for an environment, such as for a job that runs on a fixed release.</summary>
public sealed class PinnedReleases(ConfigStore store)
{
    /// <summary>The pins of the environments that the caller may see. Root also sees those of the server.</summary>
    public Task<List<ReleasePin>> ListAsync(CancellationToken cancellation) =>
        store.ReadAsync(
            static state =>
                ReleasePins
                    .All(state)
                    .Where(pin =>
                        pin.Holder.Split('/') is [var application, var environment]
                            ? state.Rights.MayReadSome(application, environment)
                            : state.Rights.IsRoot
                    )
                    .ToList(),
            cancellation
        );

    /// <summary>False if the pin was set or absent already.</summary>
    public async Task<bool> SetAsync(SetPinRequest request, CancellationToken cancellation)
    {
        store.ActorOf(request.Author);
        var options = UpdateOptions.Release(isDryRun: false);
        return (await store.UpdateAsync(options, state => Plan(state, request), cancellation)).Result;
    }

    private static Update<bool> Plan(ConfigState state, SetPinRequest request)
    {
        var application = ConfigNames.Application(request.Application, "application");
        var environment = state.Spelled(application, ConfigNames.Environment(request.Environment, "environment"));
        var path = new ConfigPath(application, environment, ConfigNames.DefaultName, Labels.Empty);
        state.Rights.RequirePublish(path);
        var (release, holder) = (request.Release, $"{application}/{environment}");
        if (ReleasePins.All(state).Contains(new(release, holder)) == request.Pinned)
        {
            return new(false, null, []);
        }

        if (request.Pinned)
        {
            Existence.RequireServed(state, application, environment);
            Existence.RequireRelease(state, release, "release");

            // This throws if a part of the view is pruned already.
            ViewLayers.Of(state, new(application, environment, [path.Name], Labels.Empty, release));
        }

        var write = request.Pinned ? ReleasePins.Pin(release, holder) : ReleasePins.Unpin(release, holder);
        return new(true, new([Unchanged.History(state)], [write], []), ConfigRights.ToPublish([path]))
        {
            Quota = QuotaRule.Overdraft,
            Audit = new(request.Pinned ? "release.pin" : "release.unpin", holder)
            {
                Author = request.Author,
                Detail = $"release {release}",
            },
        };
    }
}
