using Grpc.Core;
using V1 = Concord.Protocol.V1;

namespace Concord.Client.Configs;

/// <summary>Reads and writes many applications in one step. Errors are as in <see cref="ConfigsClient"/>.</summary>
public sealed class BulkClient
{
    private readonly V1.BulkConfigs.BulkConfigsClient _client;

    internal BulkClient(CallInvoker invoker) => _client = new(invoker);

    /// <summary>Reads the named applications, or without names all. Secrets are masks.</summary>
    public async Task<ConfigurationExport> ExportAsync(
        IEnumerable<string> applications,
        bool withDrafts,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.ExportConfigsRequest { Applications = { applications }, WithDrafts = withDrafts };
        var response = await _client
            .ExportConfigsAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new(
            [.. response.Applications.Select(Files)],
            [.. response.Drafts.Select(ConfigsMapping.ToRecord)],
            [.. response.Deleted.Select(ConfigsMapping.ToRecord)]
        )
        {
            AcceptsForeignNames = response.AcceptsForeignNames,
        };
    }

    /// <summary>Writes all drafts or none. <see cref="DraftEffect.Changed"/> is a conflict unless forced.</summary>
    public async Task<IReadOnlyList<BulkDraft>> PutDraftsAsync(
        IReadOnlyDictionary<ConfigurationPath, ConfigurationDocument> documents,
        DraftingOptions options,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var request = new V1.PutDraftsRequest
        {
            Documents = { documents.Select(Bundled) },
            Author = options.Author,
            DryRun = options.DryRun,
            Force = options.Force,
        };
        var response = await _client
            .PutDraftsAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return
        [
            .. response.Entries.Select(static one => new BulkDraft(
                one.Id.ToRecord(),
                (DraftEffect)(one.Effect - 1),
                one.Notes
            )
            {
                OnlyAdds = one.OnlyAdds,
            }),
        ];
    }

    /// <summary>The drafts that nobody but this author has edited.</summary>
    public async Task<IReadOnlyList<ConfigurationPath>> ListOwnDraftsAsync(
        string author,
        CancellationToken cancellationToken = default
    )
    {
        var request = new V1.ListOwnDraftsRequest { Author = author };
        var response = await _client
            .ListOwnDraftsAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return [.. response.Drafts.Select(ConfigsMapping.ToRecord)];
    }

    /// <summary>Makes the documents the published state, in one release or one review.</summary>
    public async Task<ApplyResult> ApplyAsync(
        IEnumerable<ApplicationFiles> applications,
        ApplyOptions options,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(options);
        var request = new V1.ApplyConfigsRequest
        {
            Applications = { applications.Select(Bundle) },
            Author = options.Author,
            Message = options.Message,
            Commit = options.Commit,
            DryRun = options.DryRun,
            Prune = options.Prune,
            Force = options.Force,
            Review = options.Review,
            Confirm = { options.Confirm },
        };
        var response = await _client
            .ApplyConfigsAsync(request, cancellationToken: cancellationToken)
            .ResponseAsync.ConfigureAwait(false);
        return new()
        {
            Items =
            [
                .. response.Items.Select(static one => new AppliedItem(
                    one.Path,
                    (ChangeKind)(one.Kind - 1),
                    [.. one.Changes.Select(ConfigsMapping.ToRecord)]
                )),
            ],
            Drift =
            [
                .. response.Drift.Select(static one => new ConfigurationDrift(
                    one.Path,
                    one.Author,
                    Optional(one.Release),
                    one.Message,
                    one.Keys
                )),
            ],
            Unmanaged = response.Unmanaged,
            Warnings = response.Warnings,
            Impact = ChangeImpact.From(response.Impact),
            NeedsReview = response.NeedsReview,
            Release = Optional(response.Release),
            Review = Optional(response.Review),
        };
    }

    private static long? Optional(long number) => number == 0 ? null : number;

    private static V1.BundledDocument Bundled(KeyValuePair<ConfigurationPath, ConfigurationDocument> one) =>
        new()
        {
            Id = one.Key.ToMessage(),
            Document = one.Value.ToMessage(),
            Secret = { one.Value.SecretKeys ?? [] },
        };

    private static ApplicationFiles Files(V1.ApplicationBundle bundle) =>
        new(
            bundle.Name,
            bundle.Documents.ToDictionary(static one => one.Id.ToRecord(), static one => one.Document.ToRecord())
        )
        {
            Schema = bundle.HasSchema ? bundle.Schema : null,
            Stamp = bundle.Stamp,
        };

    private static V1.ApplicationBundle Bundle(ApplicationFiles application)
    {
        var bundle = new V1.ApplicationBundle
        {
            Name = application.Name,
            Documents = { application.Documents.Select(Bundled) },
            Stamp = application.Stamp,
        };
        if (application.Schema is { } schema)
        {
            bundle.Schema = schema;
        }

        return bundle;
    }
}
