using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Overview;

/// <summary>Answers the questions of an incident, with the rights of one caller. </summary>
/// <param name="registered">The instances of a service that the caller may see. An empty name means all.</param>
public sealed class ConfigOverview(
    ConfigStore store,
    ConfigHub hub,
    FleetInstances fleet,
    ReleaseDigests digests,
    Func<string, IEnumerable<FleetRegistration>> registered
)
{
    private DateTimeOffset Now => store.Time.GetUtcNow();

    public Task<Activity> ActivityAsync(GetActivityRequest request, CancellationToken cancellation) =>
        request is { Application: "", Environment: "" }
            ? WithFleetAsync(state => Report(state).Everywhere(new(state, fleet)), cancellation)
            : store.ReadAsync(
                state => Report(state).In(Reach.Of(state, request.Application, request.Environment)),
                cancellation
            );

    public Task<ListChangesResponse> ChangesAsync(ListChangesRequest request, CancellationToken cancellation) =>
        WithFleetAsync(
            state => new ChangeFeed(state, fleet, digests, request, store.ActorOf(""), Now).Read(),
            cancellation
        );

    public Task<ListFleetResponse> FleetAsync(ListFleetRequest request, CancellationToken cancellation) =>
        WithFleetAsync(state => FleetList.Of(store, state, fleet, registered, request), cancellation);

    public Task<ListMatrixResponse> MatrixAsync(ListMatrixRequest request, CancellationToken cancellation) =>
        WithFleetAsync(
            state => new ApplicationMatrix(state, Report(state), registered).Read(fleet, request),
            cancellation
        );

    public Task<FindUsesResponse> UsesAsync(FindUsesRequest request, CancellationToken cancellation) =>
        WithFleetAsync(state => new KeyUses(state, request).Read(store, fleet), cancellation);

    public Task<GetUsageResponse> UsageAsync(GetUsageRequest request, CancellationToken cancellation) =>
        WithFleetAsync(state => new UsageReport(state, hub.Resolver).Read(store, fleet, request), cancellation);

    public Task<SearchFlagsResponse> FlagsAsync(SearchFlagsRequest request, CancellationToken cancellation) =>
        store.ReadAsync(state => new FlagSearch(state, hub.Resolver).Read(request, Now), cancellation);

    public Task<ListSecretsResponse> SecretsAsync(ListSecretsRequest request, CancellationToken cancellation) =>
        store.ReadAsync(state => SecretList.Of(state, request), cancellation);

    /// <summary>For root: it is not filtered by the caller's rights.</summary>
    public Task<Handover> HandoverAsync(string user, CancellationToken cancellation) =>
        store.ReadAsync(state => new HandoverReport(state, user).Read(), cancellation);

    public Task<AcknowledgeAbortResponse> AcknowledgeAsync(
        AcknowledgeAbortRequest request,
        CancellationToken cancellation
    ) => Aborts.AcknowledgeAsync(store, request, cancellation);

    public Task<FlagRules> FlagRulesAsync(ConfigPath flags, CancellationToken cancellation) =>
        store.ReadAsync(state => FlagSearch.RulesOf(state, flags, Now), cancellation);

    private ActivityReport Report(ConfigState state) => new(state, store.ActorOf(""), Now);

    /// <summary>The other members are asked first, so that no permit waits for a frozen one.</summary>
    private async Task<T> WithFleetAsync<T>(Func<ConfigState, T> read, CancellationToken cancellation)
    {
        await fleet.OthersAsync();
        return await store.ReadAsync(read, cancellation);
    }
}
