using Concord.Configuration.Delivery;
using Concord.Configuration.Environments;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Grpc.Core;
using Compared = Concord.Protocol.V1.CompareEnvironmentsResponse.Types;

namespace Concord.Api.Native.Configs.Rpc;

public sealed class EnvironmentsService(ConfigAccess access) : ConfigEnvironments.ConfigEnvironmentsBase
{
    public override async Task<CompareEnvironmentsResponse> CompareEnvironments(
        CompareEnvironmentsRequest request,
        ServerCallContext context
    )
    {
        var query = new ComparisonQuery(
            [
                .. request.Columns.Select(static one => new Scope(
                    Application(one.Application),
                    ConfigNames.Environment(one.Environment, "columns")
                )),
            ],
            Name(request.Name),
            Labels.From(request.Labels, "labels"),
            SettingsPage.From(request.Contains, request.Skip, request.Limit),
            request.OnlyDifferent
        );
        var comparison = await For(context).CompareAsync(query, context.CancellationToken);
        return new()
        {
            Columns = { comparison.Columns.Select(Column) },
            Rows = { comparison.Rows.Select(Row) },
            Found = comparison.Found,
            Total = comparison.Total,
            Different = comparison.Different,
        };
    }

    public override async Task<DraftedSettings> PromoteSettings(
        PromoteSettingsRequest request,
        ServerCallContext context
    )
    {
        var promotion = new PromotionRequest(
            Application(request.Application),
            ConfigNames.Environment(request.From, "from"),
            ConfigNames.Environment(request.To, "to"),
            Name(request.Name),
            request.Keys
        );
        var drafting = new DraftingRequest(request.Author, request.DryRun, request.Force, request.IfPlan);
        return Drafted(await For(context).PromoteAsync(promotion, drafting, context.CancellationToken));
    }

    public override async Task<DraftedSettings> CloneScope(CloneScopeRequest request, ServerCallContext context) =>
        Drafted(
            await For(context)
                .CloneAsync(
                    ScopeOf(request.From, "from"),
                    ScopeOf(request.To, "to"),
                    new(request.Author, request.DryRun),
                    request.Confirm.Contains(Harms.Differences),
                    context.CancellationToken
                )
        );

    public override async Task<DraftedSettings> DeleteScope(ChangeScopeRequest request, ServerCallContext context) =>
        Drafted(await For(context).DeleteAsync(ScopeOf(request.Scope), Drafting(request), context.CancellationToken));

    public override async Task<DraftedSettings> RestoreScope(ChangeScopeRequest request, ServerCallContext context) =>
        Drafted(await For(context).RestoreAsync(ScopeOf(request.Scope), Drafting(request), context.CancellationToken));

    public override async Task<EnvironmentKeyList> GetEnvironmentKeys(
        GetEnvironmentKeysRequest request,
        ServerCallContext context
    ) =>
        new()
        {
            Keys =
            {
                await For(context).EnvironmentKeysAsync(Application(request.Application), context.CancellationToken),
            },
        };

    public override async Task<EnvironmentKeyList> EditEnvironmentKeys(
        EditEnvironmentKeysRequest request,
        ServerCallContext context
    )
    {
        var application = Application(request.Application);
        var keys = await For(context)
            .MarkAsync(application, request.Add, request.Remove, request.Author, context.CancellationToken);
        return new() { Keys = { keys } };
    }

    private ConfigScopes For(ServerCallContext context) => access.Scopes(context.GetHttpContext());

    private static string Application(string text) => ConfigNames.Application(text, "application");

    private static string? Name(string text) => text.Length == 0 ? null : ConfigNames.Name(text, "name");

    private static ScopeName ScopeOf(ScopeId? id, string field = "scope") =>
        ScopeName.From(id?.Application ?? "", id?.Environment ?? "", field);

    private static DraftingRequest Drafting(ChangeScopeRequest request) =>
        new(request.Author, request.DryRun, request.Force);

    private static Compared.Column Column(ComparedColumn column) =>
        new()
        {
            Scope = new() { Application = column.Scope.Application, Environment = column.Scope.Environment },
            Release = column.Release,
            Restricted = column.IsRestricted,
            HasOverlays = column.HasOverlays,
        };

    private static Compared.Row Row(ComparedRow row) =>
        new()
        {
            Name = row.Name,
            Key = row.Key,
            Cells = { row.Cells.Select(Cell) },
            Differs = row.Differs,
            Stays = row.Stays,
        };

    private static Compared.Cell Cell(ComparedCell cell) =>
        cell.Value is null
            ? new()
            : new()
            {
                Value = cell.Value,
                IsNull = cell.IsNull,
                Secret = SecretMask.IsIn(cell.Value),
                Inherited = cell.IsInherited,
                Type = Messages.TypeOf(cell.Type),
            };

    private static DraftedSettings Drafted(ScopeDrafts drafts) =>
        new()
        {
            Drafts = { drafts.Paths.Select(Messages.Id) },
            Changes = { drafts.Changes.Select(Messages.Change) },
            Skipped =
            {
                drafts.Skipped.Select(static one => new DraftedSettings.Types.Skipped
                {
                    Id = Messages.Id(one.Path),
                    Key = one.Key,
                    Reason = one.Reason,
                }),
            },
            Notes = { drafts.Notes, drafts.Impact?.Warnings ?? [] },
            Impact = drafts.Impact is { } impact ? ImpactMessages.Of(impact) : null,
            Plan = drafts.Plan,
        };
}
