using Concord.Client.Configs;
using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Cluster;

/// <summary>Another cluster that shares values with this one.</summary>
/// <param name="Name">The name of the region.</param>
/// <param name="Urls">Addresses of its servers, for clients.</param>
/// <param name="IsHere">True for the cluster that has answered.</param>
/// <param name="Heard">When the answering server last heard from this region. Null: never.</param>
public sealed record Region(string Name, IReadOnlyList<string> Urls, bool IsHere, DateTimeOffset? Heard)
{
    /// <summary>Why the region does not vote at present. Empty if it does.</summary>
    public string Problem { get; init; } = "";
}

/// <summary>A region to add.</summary>
/// <param name="Name">The name of the region.</param>
/// <param name="Urls">Addresses of its servers, for clients.</param>
public sealed record NewRegion(string Name, IReadOnlyList<string> Urls)
{
    /// <summary>A user with the root role there. Null if that cluster does not check access.</summary>
    public string? User { get; init; }

    /// <summary>The password of the user.</summary>
    public string? Password { get; init; }
}

/// <summary>A value that all regions share.</summary>
/// <param name="Version">Rises with each change. 0: it was never set.</param>
/// <param name="Value">The value.</param>
/// <param name="Agreed">When the region that has answered last agreed with a majority. Null: never.</param>
public sealed record GlobalValue(long Version, ReadOnlyMemory<byte> Value, DateTimeOffset? Agreed);

/// <summary>
/// Values that several clusters share. A majority of the regions decides, so the values survive the loss of one region.
/// This is for few and small values that are rarely changed. It needs the root role.
/// </summary>
public sealed class RegionsClient
{
    private readonly V1.Regions.RegionsClient _regions;

    internal RegionsClient(CallInvoker invoker) => _regions = new(invoker);

    /// <summary>The regions as the answering server knows them.</summary>
    public async Task<IReadOnlyList<Region>> ListAsync(CancellationToken cancellationToken = default) =>
        Of(
            await _regions
                .ListRegionsAsync(new(), cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false)
        );

    /// <summary>
    /// Adds a region, or changes the address or the user of one. If the call fails after enough regions have answered,
    /// they finish the change.
    /// </summary>
    /// <param name="region">The region to add.</param>
    /// <param name="here">The name of the region that is asked. Only the first call needs it.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<IReadOnlyList<Region>> AddAsync(
        NewRegion region,
        NewRegion? here = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(region);
        var request = new V1.ChangeRegionsRequest { Add = Of(region), Here = here is null ? null : Of(here) };
        return Of(
            await _regions
                .ChangeRegionsAsync(request, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false)
        );
    }

    /// <summary>Removes a region, also one that is lost. A majority of the regions must answer.</summary>
    public async Task<IReadOnlyList<Region>> RemoveAsync(string name, CancellationToken cancellationToken = default) =>
        Of(
            await _regions
                .ChangeRegionsAsync(new() { Remove = name }, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false)
        );

    /// <summary>
    /// Lets the answering region continue alone, without asking the others. It keeps the values, also if it becomes the
    /// first one of new regions. The others must remove it.
    /// </summary>
    public async Task LeaveAsync(CancellationToken cancellationToken = default) =>
        await _regions
            .ChangeRegionsAsync(new() { Leave = true }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);

    /// <summary>Changes a value in all regions.</summary>
    /// <param name="key">The name of the value.</param>
    /// <param name="value">The new value.</param>
    /// <param name="expectedVersion">
    /// The value is only changed if it has this version. 0 means that it must not exist yet. Null: it is always
    /// changed.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The change may still happen.</param>
    public async Task<GlobalValue> SetAsync(
        string key,
        ReadOnlyMemory<byte> value,
        long? expectedVersion = null,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.SetGlobalRequest { Key = key, Value = Google.Protobuf.ByteString.CopyFrom(value.Span) };
        if (expectedVersion is { } version)
        {
            request.ExpectedVersion = version;
        }

        return Of(
            await _regions
                .SetGlobalAsync(request, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false)
        );
    }

    /// <summary>Reads a value.</summary>
    /// <param name="key">The name of the value.</param>
    /// <param name="local">Answer at once with the value that this region knows, even if it is disconnected from the
    /// others.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<GlobalValue> GetAsync(
        string key,
        bool local = false,
        CancellationToken cancellationToken = default
    ) =>
        Of(
            await _regions
                .GetGlobalAsync(new() { Key = key, Local = local }, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false)
        );

    /// <summary>
    /// Makes this region's published documents of an application and environment the release of all regions.
    /// </summary>
    public async Task SpreadReleaseAsync(
        string application,
        string environment,
        CancellationToken cancellationToken = default
    ) =>
        await _regions
            .SpreadReleaseAsync(
                new() { Application = application, Environment = environment },
                cancellationToken: cancellationToken
            )
            .ResponseAsync.ConfigureAwait(false);

    /// <summary>
    /// Publishes here, and makes the targets the release of all regions. If only the first step succeeds, the error has
    /// the code <c>not_spread</c>. Call <see cref="SpreadReleaseAsync"/> later then.
    /// </summary>
    public async Task<PublishResult> PublishAsync(
        IEnumerable<ReleaseTarget> targets,
        PublishOptions options,
        CancellationToken cancellationToken = default
    )
    {
        var request = ConfigsClient.PublishRequest(targets, options);
        return (
            await _regions.PublishEverywhereAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false)
        ).ToRecord();
    }

    /// <summary>As <see cref="PublishAsync"/>, for <see cref="HistoryClient.UndoAsync"/>. It needs targets.</summary>
    public async Task<UndoResult> UndoAsync(
        UndoOptions undo,
        PublishOptions options,
        CancellationToken cancellationToken = default
    )
    {
        var request = HistoryClient.RequestOf(undo, options);
        return HistoryClient.ResultOf(
            await _regions.UndoEverywhereAsync(request, cancellationToken: cancellationToken).ConfigureAwait(false)
        );
    }

    private static V1.RegionAddition Of(NewRegion region)
    {
        var addition = new V1.RegionAddition
        {
            Name = region.Name,
            User = region.User ?? "",
            Password = region.Password ?? "",
        };
        addition.Urls.AddRange(region.Urls);
        return addition;
    }

    private static Region[] Of(V1.ListRegionsResponse answer) =>
        [
            .. answer.Regions.Select(static one => new Region(
                one.Name,
                [.. one.Urls],
                one.IsHere,
                Time(one.HeardUnixMs)
            )
            {
                Problem = one.Problem,
            }),
        ];

    private static GlobalValue Of(V1.GlobalValue value) =>
        new(value.Version, value.Value.Memory, Time(value.AgreedUnixMs));

    private static DateTimeOffset? Time(long unixMs) =>
        unixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(unixMs);
}
