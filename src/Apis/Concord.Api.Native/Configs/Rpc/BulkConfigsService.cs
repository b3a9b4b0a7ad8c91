using Concord.Api.Errors;
using Concord.Api.Native.Rpc;
using Concord.Configuration.Bulk;
using Concord.Configuration.Delivery;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Grpc.Core;
using ApplyReport = Concord.Configuration.Bulk.ApplyReport;
using Confirmations = Concord.Configuration.Model.Confirmations;
using FileSelection = Concord.Configuration.Bulk.FileSelection;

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

    public override async Task<ApplyConfigsResponse> ApplyFiles(
        ApplyConfigsRequest request,
        ServerCallContext context
    ) => Response(await ApplyAsync(request, context));

    public override async Task<ApplyConfigsResponse> ApplyConfigs(
        ApplyConfigsRequest request,
        ServerCallContext context
    )
    {
        var report = await ApplyAsync(request, context);
        var failure = report.Parts.FirstOrDefault(static one => one.State == PartState.Refused)
            ?? report.Parts.FirstOrDefault(one => one.State == PartState.Blocked && !request.DryRun);
        return failure is null ? Response(report) : throw new ConfigException(failure.Error!);
    }

    public override async Task<PullFilesResponse> PullFiles(PullFilesRequest request, ServerCallContext context)
    {
        var files = await ConfigPull.ReadAsync(
            access.Store(context.GetHttpContext()),
            [.. request.Applications.Select(Files)],
            Selection(request.Selection),
            context.CancellationToken
        );
        return new()
        {
            Files =
            {
                files.Select(static one => new PullFilesResponse.Types.File
                {
                    Application = one.Application,
                    Name = one.Name,
                    Id = one.Path is null ? null : Messages.Id(one.Path),
                    Document = one.Document is null ? null : Messages.Document(one.Document),
                    Removes = one.Removes,
                    HasConflict = one.HasConflict,
                    Keys = { one.Keys },
                    Stamp = one.Stamp,
                }),
            },
        };
    }

    private Task<ApplyReport> ApplyAsync(ApplyConfigsRequest request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        return new ConfigApplier(access.Store(http), access.Releases(http), access.Reviews(http)).ApplyAsync(
            new([.. request.Applications.Select(Files)], request.Author, request.Message, request.Commit)
            {
                DryRun = request.DryRun,
                Prune = request.Prune,
                Selection = Selection(request.Selection),
                Force = request.Force,
                Forced = [.. request.Forced.Select(static one => PathPattern.Parse(one, "forced"))],
                Review = request.Review,
                Confirmed = Confirmations.Of(request.Confirm),
            },
            context.CancellationToken
        );
    }

    private static FileSelection Selection(Protocol.V1.FileSelection? selection) =>
        selection is null ? FileSelection.All : new(selection.Applications, selection.Environments, selection.Ignore);

    private static ApplyConfigsResponse.Types.Part Part(PartReport part) =>
        new()
        {
            Paths = { part.Paths },
            State = (ApplyConfigsResponse.Types.Part.Types.State)part.State,
            NeedsReview = part.NeedsReview,
            Release = part.Release,
            Review = part.Review,
            Error = part.Error is null ? null : RpcErrors.Detail(part.Error),
            Status = part.Error is null ? 0 : (int)ErrorStatus.Of(part.Error.Kind).Grpc,
        };

    private static ApplyConfigsResponse Response(ApplyReport report) =>
        new()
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
            NeedsReview = report.Parts.Any(static one => one.NeedsReview),
            Release = report.Parts.Select(static one => one.Release).LastOrDefault(static one => one > 0),
            Review = report.Parts.Select(static one => one.Review).FirstOrDefault(static one => one > 0),
            Parts = { report.Parts.Select(Part) },
            KeptSecrets = { report.KeptSecrets },
        };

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
            )
            {
                Known = bundle.Known,
            };

    private static ApplicationBundle Bundle(ApplicationFiles application, Dictionary<ConfigPath, long> releases)
    {
        var bundle = new ApplicationBundle
        {
            Name = application.Name,
            Stamp = application.Stamp,
            Known = { application.Known.ToDictionary() },
        };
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
