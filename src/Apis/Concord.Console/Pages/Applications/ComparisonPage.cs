using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Configurations;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Applications;

/// <param name="Names">The configurations of the application. The page shows <paramref name="Name"/>.</param>
public sealed record ComparisonModel(ApplicationHead Head, IReadOnlyList<string> Names, string Name, int Page)
{
    public const int RowsPerPage = 100;

    public CompareEnvironmentsResponse Table { get; init; } = new();

    public IReadOnlyList<string> EnvironmentKeys { get; init; } = [];

    public PageProblem? Problem { get; init; }
}

/// <summary>An application with its environments as columns, and the promotion of selected rows.</summary>
internal static class ComparisonPage
{
    /// <summary>So many fit on a screen. The visitor can choose others.</summary>
    private const int ColumnsAtFirst = 5;

    /// <summary>Environments repeat their names, so the first documents are enough to offer them.</summary>
    private const int DocumentsListed = 2_000;

    public static void Map(PageRoutes pages)
    {
        pages.Get("apps/{app}", static visit => ShowAsync(visit, null));
        pages.Post("apps/{app}", static async visit =>
        {
            try
            {
                await (visit.Form("do") == "mark" ? MarkAsync(visit) : PromoteAsync(visit));
            }
            catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
            {
                await ShowAsync(visit, visit.ProblemOfWrite(e));
            }
        });
    }

    private static async Task ShowAsync(Visit visit, PageProblem? problem)
    {
        var head = await ApplicationHead.ReadAsync(visit, visit.Route("app"));
        var model = head.Present.Count > 0 ? await ReadAsync(visit, head) : new(head, [], "", 1);
        await visit.ShowAsync<Comparison>(model with { Problem = problem ?? model.Problem }, problem?.Status ?? 200);
    }

    private static async Task<ComparisonModel> ReadAsync(Visit visit, ApplicationHead head)
    {
        var listed = await visit.Configs.ListConfigurationsAsync(
            new() { Application = head.Name, Limit = DocumentsListed },
            cancellationToken: visit.Aborted
        );
        var names = listed
            .Entries.Select(static one => one.Id.Name)
            .Except(["imports"], StringComparer.OrdinalIgnoreCase)
            .OrderBy(static one => one != "application")
            .ToList();
        var name = visit.Query("name") is { Length: > 0 } asked ? asked : names.FirstOrDefault("application");
        var page = Paging.Clamp(visit.Number("page"), int.MaxValue, ComparisonModel.RowsPerPage);
        var model = new ComparisonModel(head, names, name, page);

        // Each environment has the defaults in its own column already.
        var columns = visit.Http.Request.Query["env"] is { Count: > 0 } chosen
            ? chosen.OfType<string>()
            : head
                .Present.Select(static one => one.Name)
                .Where(one => head.Present.Count == 1 || one != EnvironmentHead.Default)
                .TakeLast(ColumnsAtFirst);
        var request = new CompareEnvironmentsRequest
        {
            Columns = { columns.Select(one => new ScopeId { Application = head.Name, Environment = one }) },
            Name = name,
            Contains = visit.Query("q").Trim(),
            OnlyDifferent = visit.Query("only") == "different",
            Skip = (page - 1) * ComparisonModel.RowsPerPage,
            Limit = ComparisonModel.RowsPerPage,
        };
        try
        {
            var table = await visit.Environments.CompareEnvironmentsAsync(request, cancellationToken: visit.Aborted);
            var marked = await visit.Environments.GetEnvironmentKeysAsync(
                new() { Application = head.Name },
                cancellationToken: visit.Aborted
            );
            return model with { Table = table, EnvironmentKeys = marked.Keys };
        }
        catch (RpcException e)
            when (e.StatusCode is StatusCode.NotFound or StatusCode.InvalidArgument or StatusCode.PermissionDenied)
        {
            // The visitor can still open an environment, or choose other columns.
            return model with { Problem = PageProblem.Of(e) };
        }
    }

    /// <summary>The first request shows a plan, and the second one drafts exactly that plan.</summary>
    private static async Task PromoteAsync(Visit visit)
    {
        var request = new PromoteSettingsRequest
        {
            Application = visit.Route("app"),
            From = visit.Form("from"),
            To = visit.Form("to"),
            Name = visit.Form("name"),
            Keys = { Selected(visit) },
            Author = Authors.Take(visit),
            IfPlan = visit.Form("seen"),
            DryRun = visit.Form("seen").Length == 0,
        };
        var result = await visit.Environments.PromoteSettingsAsync(request, cancellationToken: visit.Aborted);
        await (
            request.DryRun
                ? visit.ShowAsync<Promotion>((request, result))
                : visit.GoTo($"{Link.Environment(request.Application, request.To)}/changes")
        );
    }

    private static async Task MarkAsync(Visit visit)
    {
        var request = new EditEnvironmentKeysRequest { Application = visit.Route("app"), Author = Authors.Of(visit) };
        if (visit.Form("unmark") is { Length: > 0 } key)
        {
            request.Remove.Add(key);
        }
        else
        {
            request.Add.Add(Selected(visit));
        }

        await visit.Environments.EditEnvironmentKeysAsync(request, cancellationToken: visit.Aborted);
        await visit.GoTo(visit.Here);
    }

    /// <summary>For the API, a key with '*' is a pattern, unless a backslash comes before it.</summary>
    private static string Literal(string key) =>
        key.Contains('*', StringComparison.Ordinal)
            ? string.Concat(key.Select(static one => one is '*' or '?' or '\\' ? $"\\{one}" : $"{one}"))
            : key;

    /// <summary>For the API, no key means all keys.</summary>
    private static IEnumerable<string> Selected(Visit visit) =>
        visit.Http.Request.Form["key"] is { Count: > 0 } keys
            ? keys.OfType<string>().Select(Literal)
            : throw new RpcException(new(StatusCode.InvalidArgument, "Select at least one row."));
}
