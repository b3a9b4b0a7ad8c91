using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Configurations;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.FeatureFlags;

/// <param name="Total">Flags that match the filter.</param>
/// <param name="Results">What the user of the query gets, by flag. Empty without a user.</param>
public sealed record FlagsModel(
    EnvironmentHead Head,
    ListFlagsResponse All,
    IReadOnlyList<FlagInfo> Rows,
    int Page,
    int Total,
    IReadOnlyDictionary<string, EvaluateFlagsResponse.Types.Result> Results
)
{
    public const int RowsPerPage = 100;

    public required FlagRules Rules { get; init; }

    /// <summary>The flags that a draft adds or changes, as they are there.</summary>
    public required IReadOnlyList<FlagInfo> Drafted { get; init; }
}

/// <param name="Flag">What the form shows. It has no version if it is new.</param>
public sealed record FlagModel(
    EnvironmentHead Head,
    FlagInfo Flag,
    FlagRules Rules,
    string Message = "",
    PageProblem? Problem = null
);

/// <summary>The feature flags of an environment, and the form of one flag.</summary>
internal static class FlagsPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("apps/{app}/{env}/flags", ListAsync);
        pages.Get("apps/{app}/{env}/flag", EditAsync);
        pages.Post("apps/{app}/{env}/flag", SaveAsync);
    }

    private static async Task ListAsync(Visit visit)
    {
        var (head, all, words) = (await EnvironmentHead.ReadAsync(visit), await ReadAsync(visit), visit.FilterWords());
        var found = all
            .Flags.Where(one => words.All(word => Filters.Has($"{one.Name} {one.Description} {one.Owner}", word)))
            .ToList();
        var page = Paging.Clamp(visit.Number("page"), found.Count, FlagsModel.RowsPerPage);
        var asked = new EvaluateFlagsRequest
        {
            Id = Id(visit),
            User = visit.Query("user").Trim(),
            Groups = { FlagForm.Split(visit.Query("groups"), ',') },
        };
        var results =
            asked.User.Length == 0 || found.Count == 0
                ? new()
                : await Client(visit).EvaluateFlagsAsync(asked, cancellationToken: visit.Aborted);
        var rows = found.Skip((page - 1) * FlagsModel.RowsPerPage).Take(FlagsModel.RowsPerPage);
        await visit.ShowAsync<FlagList>(
            new FlagsModel(
                head,
                all,
                [.. rows],
                page,
                found.Count,
                results.Results.ToDictionary(static one => one.Name)
            )
            {
                Rules = await SwitchPage.RulesAsync(visit),
                Drafted =
                    head.Drafts == 0
                        ? []
                        : [.. (await ReadAsync(visit, withDraft: true)).Flags.Where(static one => one.IsDrafted)],
            }
        );
    }

    private static async Task EditAsync(Visit visit)
    {
        var head = await EnvironmentHead.ReadAsync(visit, mayBeMissing: true);
        await visit.ShowAsync<FlagView>(
            new FlagModel(
                head,
                await FindAsync(visit, visit.Query("name"), withDraft: true),
                await SwitchPage.RulesAsync(visit)
            )
        );
    }

    private static async Task SaveAsync(Visit visit)
    {
        var (action, wanted) = (visit.Form("do"), FlagForm.Read(visit, new()));
        try
        {
            // The fields that differ are written: from the draft if a draft is saved, and else from the published flag.
            var hasShownDraft = visit.Form("drafted").Length > 0;
            var present = await FindAsync(visit, wanted.Name, withDraft: action is "draft" or "delete-draft");
            wanted = new(FlagForm.Read(visit, present)) { IsDrafted = hasShownDraft };
            if (wanted.Version.Length == 0 && (present.Version.Length > 0 || (present.IsDrafted && !hasShownDraft)))
            {
                throw new RpcException(new(StatusCode.InvalidArgument, $"There is a flag '{present.Name}' already."));
            }

            FlagForm.RequireShown(visit, present, isDraft: action is "draft" or "delete-draft");

            // Turning a flag on needs the audience that the page has shown. Turning it off must always work.
            var seen = action == "off" ? "" : wanted.Version;
            wanted = action is "on" or "off" ? new(present) { Enabled = action == "on" } : wanted;
            var answer = await ChangeAsync(
                visit,
                new()
                {
                    Id = Id(visit),
                    Flag = wanted,
                    Fields = { action == "off" ? ["enabled"] : FlagForm.ChangedFields(present, wanted) },
                    Create = visit.Form("version").Length == 0,
                    Remove = action is "delete" or "delete-draft",
                    IfVersion = seen,
                    Draft = action is "draft" or "delete-draft",
                    Author = Authors.Take(visit),
                    Message = visit.Form("message"),
                    Emergency = visit.Form("emergency").Trim(),
                }
            );
            await visit.GoTo(ResultOf(visit, answer));
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            var (head, problem) = (await EnvironmentHead.ReadAsync(visit, mayBeMissing: true), visit.ProblemOfWrite(e));
            await visit.ShowAsync<FlagView>(
                new FlagModel(head, wanted, await SwitchPage.RulesAsync(visit), visit.Form("message"), problem),
                problem.Status
            );
        }
    }

    public static async Task<ChangeFlagResponse> ChangeAsync(Visit visit, ChangeFlagRequest request)
    {
        if (request is { Fields.Count: 0, Create: false, Remove: false })
        {
            // The form was saved as it was.
            return new();
        }

        request.Confirm.Add(PublishForm.Confirmed(visit));
        return await Client(visit).ChangeFlagAsync(request, cancellationToken: visit.Aborted);
    }

    public static async Task<Impact?> ImpactAsync(Visit visit, ChangeFlagRequest request)
    {
        var trial = new ChangeFlagRequest(request) { DryRun = true };
        return (await Client(visit).ChangeFlagAsync(trial, cancellationToken: visit.Aborted)).Release?.Impact;
    }

    /// <summary>The page that shows what a change has done.</summary>
    public static string ResultOf(Visit visit, ChangeFlagResponse answer)
    {
        var place = Link.Environment(visit.Route("app"), visit.Route("env"));
        return answer.Draft is not null
            ? $"{place}/changes"
            : Link.With(
                $"{place}/flags",
                ("published", $"{answer.Release?.Release}"),
                ("aborted", answer.AbortedRollouts is [var aborted, ..] ? $"{aborted}" : "")
            );
    }

    public static async Task<FlagInfo> FindAsync(Visit visit, string name, bool withDraft = false) =>
        (await ReadAsync(visit, withDraft)).Flags.FirstOrDefault(one =>
            one.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
        ) ?? new() { Name = name, Percent = 100 };

    private static async Task<ListFlagsResponse> ReadAsync(Visit visit, bool withDraft = false)
    {
        try
        {
            return await Client(visit)
                .ListFlagsAsync(new() { Id = Id(visit), WithDraft = withDraft }, cancellationToken: visit.Aborted);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            // Nothing is published here yet.
            return new();
        }
    }

    public static ConfigurationId Id(Visit visit) =>
        new() { Application = visit.Route("app"), Environment = visit.Route("env") };

    public static Flags.FlagsClient Client(Visit visit) => new(visit.Api);
}
