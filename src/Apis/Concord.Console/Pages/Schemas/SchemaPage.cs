using System.Globalization;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Configurations;
using Concord.WebConsole.Shared;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Schemas;

/// <param name="Stored">Its revision is 0 if there is no schema.</param>
/// <param name="Edited">The text in the form, and the revision that it is based on.</param>
public sealed record SchemaModel(EnvironmentHead Head, Schema Stored, Schema Edited)
{
    public SchemaReport? Report { get; init; }

    public IReadOnlyList<DescribeKeysResponse.Types.Field> Fields { get; init; } = [];

    public PageProblem? Problem { get; init; }
}

/// <summary>The schema of an application: its violations, its keys and its text.</summary>
internal static class SchemaPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("apps/{app}/{env}/schema", static async visit =>
            await visit.ShowAsync<SchemaView>(await ReadAsync(visit))
        );
        pages.Post("apps/{app}/{env}/schema", SaveAsync);
    }

    private static async Task<SchemaModel> ReadAsync(Visit visit)
    {
        var model = new SchemaModel(await EnvironmentHead.ReadAsync(visit, mayBeMissing: true), new(), new());
        var (application, call) = (model.Head.Application, new CallOptions(cancellationToken: visit.Aborted));
        try
        {
            var stored = await visit.Schemas.GetSchemaAsync(new() { Application = application }, call);
            model = model with { Stored = stored, Edited = stored, Fields = await SchemaFields.ReadAsync(visit) };
            return model with
            {
                Report = await visit.Schemas.CheckSchemaAsync(new() { Application = application }, call),
            };
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            // There is no schema yet, or no settings to check.
            return model;
        }
        catch (RpcException e) when (PageProblem.Of(e) is { Kind: ProblemKind.Refused } problem)
        {
            return model with { Problem = problem };
        }
    }

    private static async Task SaveAsync(Visit visit)
    {
        var (application, author) = (visit.Route("app"), Authors.Take(visit));
        var edited = new Schema
        {
            Content = LineEnds.Take(visit, "content"),
            Revision = long.TryParse(visit.Form("revision"), CultureInfo.InvariantCulture, out var seen) ? seen : 0,
        };
        try
        {
            if (visit.Form("do") == "delete")
            {
                await visit.Schemas.DeleteSchemaAsync(
                    new() { Application = application, Author = author },
                    cancellationToken: visit.Aborted
                );
            }
            else
            {
                await visit.Schemas.PutSchemaAsync(
                    new()
                    {
                        Application = application,
                        Author = author,
                        Content = edited.Content,
                        IfRevision = edited.Revision,
                    },
                    cancellationToken: visit.Aborted
                );
            }
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            var problem = visit.ProblemOfWrite(e);
            await visit.ShowAsync<SchemaView>(
                await ReadAsync(visit) with
                {
                    Edited = edited,
                    Problem = problem,
                },
                problem.Status
            );
            return;
        }

        await visit.GoTo($"{Link.Environment(application, visit.Route("env"))}/schema");
    }
}
