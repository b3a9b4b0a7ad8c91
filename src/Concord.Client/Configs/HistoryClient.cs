using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Configs;

/// <summary>
/// Takes releases back, prunes old ones, and pins those that must stay. Errors are as in <see cref="ConfigsClient"/>.
/// </summary>
public sealed class HistoryClient
{
    private readonly V1.History.HistoryClient _history;

    private readonly V1.Configs.ConfigsClient _configs;

    internal HistoryClient(CallInvoker invoker) => (_history, _configs) = (new(invoker), new(invoker));

    /// <summary>
    /// As <see cref="ConfigsClient.ListReleasesAsync"/> for one environment, with the releases of its defaults and
    /// imports that have changed its effective settings.
    /// </summary>
    public async Task<ReleasePage> ListAsync(
        string application,
        string environment,
        int limit = 50,
        long before = 0,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.ListReleasesRequest
        {
            Application = application,
            Environment = environment,
            Limit = limit,
            Before = before,
            Inherited = true,
        };
        var response = await _configs
            .ListReleasesAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new([.. response.Releases.Select(ConfigsMapping.ToRecord)], response.More);
    }

    /// <summary>
    /// Rolls back, or reverts one release. Without a number it refuses if the newest change of the targets is inherited
    /// or is a rollback.
    /// </summary>
    public async Task<UndoResult> UndoAsync(
        UndoOptions undo,
        PublishOptions options,
        CancellationToken cancellationToken = default
    ) =>
        ResultOf(
            await _history
                .UndoAsync(RequestOf(undo, options), cancellationToken: cancellationToken)
                .ConfigureAwait(false)
        );

    internal static V1.UndoRequest RequestOf(UndoOptions undo, PublishOptions options)
    {
        ArgumentNullException.ThrowIfNull(undo);
        ArgumentNullException.ThrowIfNull(options);
        return new()
        {
            Targets = { undo.Targets.Select(ConfigsMapping.ToMessage) },
            ToRelease = undo.ToRelease ?? 0,
            Revert = undo.Revert ?? 0,
            Keys = { undo.Keys },
            KeepSecrets = undo.KeepSecrets,
            KeepFlags = undo.KeepFlags,
            Draft = undo.AsDrafts,
            Author = options.Author,
            Message = options.Message,
            DryRun = options.DryRun,
            WithPreview = options.WithPreview,
            IfPlan = options.IfPlan,
            Emergency = options.Emergency,
            Confirm = { options.Confirm },
        };
    }

    internal static UndoResult ResultOf(V1.UndoResponse response) =>
        new()
        {
            Release = response.Release.ToRecord(),
            RollbackTo = response.RollbackTo == 0 ? null : response.RollbackTo,
            RestoresSecrets = response.RestoresSecrets,
            SwitchesFlagsOn = response.SwitchesFlagsOn,
        };

    /// <summary>
    /// Deletes old versions for good. Live and pinned ones stay. After an error or a cancellation, a part may be
    /// pruned, and the same call does the rest.
    /// </summary>
    public async Task<PruneResult> PruneAsync(PruneOptions options, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        var request = new V1.PruneRequest
        {
            Application = options.Application ?? "",
            Environment = options.Environment ?? "",
            Keep = options.Keep,
            OlderThanSeconds = (long)Math.Ceiling(options.OlderThan.TotalSeconds),
            DryRun = options.DryRun,
            IgnoreUnreachable = options.IgnoreUnreachable,
            Author = options.Author ?? "",
        };
        var pruned = new List<V1.PrunedConfiguration>();
        while (true)
        {
            var response = await _history
                .PruneAsync(request, cancellationToken: cancellationToken)
                .ResponseAsync.ConfigureAwait(false);
            pruned.AddRange(response.Configurations);
            if (response.Next.Length == 0)
            {
                return new([.. pruned.GroupBy(static one => one.Id, Sum)], options.DryRun, response.Compacted);
            }

            request.Cursor = response.Next;
            options.Progress?.Invoke(pruned.Sum(static one => one.Versions));
        }
    }

    /// <summary>Protects the state after a release for an environment. False if it has this pin already.</summary>
    public Task<bool> PinAsync(
        string application,
        string environment,
        long release,
        string? author = null,
        CancellationToken cancellationToken = default
    ) => SetPinAsync(application, environment, release, pinned: true, author, cancellationToken);

    /// <summary>Removes the pin of an environment. False if there was none.</summary>
    public Task<bool> UnpinAsync(
        string application,
        string environment,
        long release,
        string? author = null,
        CancellationToken cancellationToken = default
    ) => SetPinAsync(application, environment, release, pinned: false, author, cancellationToken);

    /// <summary>The pins that the caller may see, oldest release first.</summary>
    public async Task<IReadOnlyList<PinnedRelease>> ListPinsAsync(CancellationToken cancellationToken = default)
    {
        var response = await _history
            .ListPinsAsync(new(), cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return [.. response.Pins.Select(static pin => new PinnedRelease(pin.Release, pin.Holder))];
    }

    private static PrunedVersions Sum(V1.ConfigurationId id, IEnumerable<V1.PrunedConfiguration> parts) =>
        parts.Aggregate(new PrunedVersions(id.ToRecord(), 0, 0), static (sum, part) =>
            new(sum.Path, sum.Versions + part.Versions, sum.Bytes + part.Bytes)
        );

    private async Task<bool> SetPinAsync(
        string application,
        string environment,
        long release,
        bool pinned,
        string? author,
        CancellationToken cancellationToken
    )
    {
        var request = new V1.SetPinRequest
        {
            Application = application,
            Environment = environment,
            Release = release,
            Pinned = pinned,
            Author = author ?? "",
        };
        var response = await _history
            .SetPinAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return response.Changed;
    }
}
