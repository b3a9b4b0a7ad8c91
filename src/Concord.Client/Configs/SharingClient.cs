using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Configs;

/// <summary>
/// Shares applications with their importers. Whoever may read an importer's environment then gets the layers that it
/// imports. Errors are as in <see cref="ConfigsClient"/>.
/// </summary>
public sealed class SharingClient
{
    private readonly V1.Sharing.SharingClient _client;

    internal SharingClient(CallInvoker invoker) => _client = new(invoker);

    /// <summary>The shares of one application or of all, as far as the caller may see them.</summary>
    public async Task<IReadOnlyList<ApplicationShare>> ListAsync(
        string? application = null,
        CancellationToken cancellationToken = default
    )
    {
        var response = await _client
            .ListSharesAsync(new() { Application = application ?? "" }, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return
        [
            .. response.Shares.Select(static one => new ApplicationShare
            {
                Application = one.Application,
                With = one.With,
                Author = one.Author,
                Time = DateTimeOffset.FromUnixTimeMilliseconds(one.TimeUnixMs),
            }),
        ];
    }

    /// <summary>Shares an application with the importers that match a pattern. A '*' stands for any text.</summary>
    public Task<ShareResult> ShareAsync(
        string application,
        string importers,
        string author,
        bool dryRun = false,
        CancellationToken cancellationToken = default
    ) => SetAsync(application, importers, isShared: true, author, dryRun, cancellationToken);

    /// <summary>Removes the share with exactly this pattern. A dry run tells whom that would lock out.</summary>
    public Task<ShareResult> UnshareAsync(
        string application,
        string importers,
        string author,
        bool dryRun = false,
        CancellationToken cancellationToken = default
    ) => SetAsync(application, importers, isShared: false, author, dryRun, cancellationToken);

    private async Task<ShareResult> SetAsync(
        string application,
        string importers,
        bool isShared,
        string author,
        bool dryRun,
        CancellationToken cancellationToken
    )
    {
        var request = new V1.SetShareRequest
        {
            Application = application,
            With = importers,
            Shared = isShared,
            Author = author,
            DryRun = dryRun,
        };
        var response = await _client
            .SetShareAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new()
        {
            Changed = response.Changed,
            DryRun = dryRun,
            Importers = response.Importers,
            OtherImporters = response.OtherImporters,
            LockedOut =
            [
                .. response.LockedOut.Select(static one => new UnsharedInstances
                {
                    Application = one.Application,
                    Environment = one.Environment,
                    User = one.User,
                    Instances = one.Instances,
                }),
            ],
            LockedOutInstances = response.LockedOutInstances,
            Silent = response.Silent,
        };
    }
}
