using Concord.Configuration.Bulk;
using Concord.Configuration.Delivery;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Grpc.Core;
using Confirmations = Concord.Configuration.Model.Confirmations;

namespace Concord.Api.Native.Configs.Rpc;

public sealed class BulkConfigsService(ConfigAccess access) : BulkConfigs.BulkConfigsBase
{
    public override async Task<ExportConfigsResponse> ExportConfigs(
        ExportConfigsRequest request,
        ServerCallContext context
    )
    {
        var export = await ConfigExport.ReadAsync(
            access.Store(context.GetHttpContext()),
            request.Applications,
            request.WithDrafts,
            context.CancellationToken
        );
        var releases = export.Heads.ToDictionary(static head => head.Path, static head => head.Release);
        return new()
        {
            Applications = { export.Applications.Select(one => Bundle(one, releases)) },
            Drafts = { export.Drafts.Select(Messages.Draft) },
            AcceptsForeignNames = export.AcceptsForeignNames,
            AcceptsNameDetails = true,
            Deleted =
            {
                export
                    .Heads.Where(static head => head is { Removed: true, IsUnreadable: false })
                    .Select(static head => Messages.Id(head.Path)),
            },
        };
    }

    public override async Task<PutDraftsResponse> PutDrafts(PutDraftsRequest request, ServerCallContext context)
    {
        var drafts = await Drafts(context)
            .PutAsync(
                [
                    .. request.Documents.Select(static one => new NewDraft(
                        Requests.Path(one.Id),
                        DocumentOf(one),
                        new(one.Secret, [])
                    )),
                ],
                request.Author,
                request.DryRun,
                request.Force,
                context.CancellationToken
            );
        return new()
        {
            Entries =
            {
                drafts.Select(static one => new PutDraftsResponse.Types.Entry
                {
                    Id = Messages.Id(one.Path),
                    Effect = (PutDraftsResponse.Types.Effect)one.Effect,
                    Notes = { one.Notes },
                    OnlyAdds = one.OnlyAdds,
                }),
            },
        };
    }

    public override async Task<ListOwnDraftsResponse> ListOwnDrafts(
        ListOwnDraftsRequest request,
        ServerCallContext context
    )
    {
        var paths = await Drafts(context).ListOwnAsync(request.Author, context.CancellationToken);
        return new() { Drafts = { paths.Select(Messages.Id) } };
    }

    public override async Task<ApplyConfigsResponse> ApplyConfigs(
        ApplyConfigsRequest request,
        ServerCallContext context
    )
    {
        var http = context.GetHttpContext();
        var report = await new ConfigApplier(
            access.Store(http),
            access.Releases(http),
            access.Reviews(http)
        ).ApplyAsync(
            new([.. request.Applications.Select(Files)], request.Author, request.Message, request.Commit)
            {
                DryRun = request.DryRun,
                Prune = request.Prune,
                Force = request.Force,
                Review = request.Review,
                Confirmed = Confirmations.Of(request.Confirm),
            },
            context.CancellationToken
        );
        return new()
        {
            Items =
            {
                report.Items.Select(static one => new ApplyConfigsResponse.Types.Item
                {
                    Path = one.Path,
                    Kind = (KeyChange.Types.Kind)one.Kind,
                    Changes = { one.Changes.Select(Messages.Change) },
                }),
            },
            Drift =
            {
                report.Drift.Select(static one => new ApplyConfigsResponse.Types.Drift
                {
                    Path = one.Path,
                    Author = one.Author,
                    Release = one.Release,
                    Message = one.Message,
                    Keys = { one.Keys },
                }),
            },
            Unmanaged = { report.Unmanaged },
            Warnings = { report.Warnings },
            Impact = ImpactMessages.Of(report.Impact),
            NeedsReview = report.NeedsReview,
            Release = report.Release,
            Review = report.Review,
        };
    }

    private BulkDrafts Drafts(ServerCallContext context) => new(access.Store(context.GetHttpContext()));

    private static ConfigDocument DocumentOf(BundledDocument bundled) => Requests.Document(bundled.Document ?? new())!;

    private static ApplicationFiles Files(ApplicationBundle bundle) =>
        bundle.Documents.Any(static one => one.Secret.Count > 0)
            ? throw new ConfigException(
                new(ConfigErrorCode.InvalidRequest, "Files cannot set secrets.", "secret", "Put them as drafts.")
            )
            : new(
                ConfigNames.Application(bundle.Name, "applications.name"),
                [.. bundle.Documents.Select(static one => new ConfigFile(Requests.Path(one.Id), DocumentOf(one)))],
                bundle.HasSchema ? bundle.Schema : null,
                bundle.Stamp
            );

    private static ApplicationBundle Bundle(ApplicationFiles application, Dictionary<ConfigPath, long> releases)
    {
        var bundle = new ApplicationBundle { Name = application.Name, Stamp = application.Stamp };
        bundle.Documents.Add(
            application.Files.Select(file => new BundledDocument
            {
                Id = Messages.Id(file.Path),
                Document = Messages.Document(file.Document),
                Release = releases[file.Path],
            })
        );
        if (application.Schema is { } schema)
        {
            bundle.Schema = schema;
        }

        return bundle;
    }
}
