using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Configurations;
using Concord.WebConsole.Shared;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Pages.Documents;

/// <param name="Asked">The key that the page was opened for; empty for a new one.</param>
/// <param name="Value">What is in the text field.</param>
public sealed record KeyModel(
    EnvironmentHead Head,
    string Name,
    string Asked,
    string Key,
    string Value,
    PresentKey Present
)
{
    public PageProblem? Problem { get; init; }

    /// <summary>What the writer has chosen. Unspecified leaves it to the server.</summary>
    public SettingType Type { get; init; }

    /// <summary>What the schema says about the key. Without a key, it has all keys that the schema declares.</summary>
    public IReadOnlyList<DescribeKeysResponse.Types.Field> Fields { get; init; } = [];

    /// <summary>Nothing was saved, because the key has a value that the writer had not seen.</summary>
    public bool IsTaken { get; init; }

    /// <summary>Nothing was saved, because somebody has changed the list that the key is in.</summary>
    public bool HasListMoved { get; init; }

    /// <summary>The published secret, if the visitor has asked for it.</summary>
    public string? Revealed { get; init; }

    /// <summary>The key whose value the writer has seen, and the version of its document then.</summary>
    public (string Key, string Etag) Seen { get; init; } = (Key, Present.Etag);
}

/// <summary>One value, without the rest of its document.</summary>
internal static class KeyPage
{
    public static void Map(PageRoutes pages)
    {
        pages.Get("apps/{app}/{env}/key", static async visit =>
        {
            var key = visit.Query("key");
            var model = await ReadAsync(visit, Id(visit, visit.Query("name")), key);
            await visit.ShowAsync<KeyView>(model with { Value = model.Present.FirstText });
        });
        pages.Post("apps/{app}/{env}/key", static visit =>
            visit.Form("do") == "reveal" ? RevealAsync(visit) : SaveAsync(visit)
        );
    }

    private static async Task RevealAsync(Visit visit)
    {
        var id = Id(visit, visit.Query("name"));
        var model = await ReadAsync(visit, id, visit.Query("key"));
        model = model with { Value = model.Present.FirstText };
        var view = new ViewId
        {
            Application = id.Application,
            Environment = id.Environment,
            Names = { id.Name },
        };
        try
        {
            var all = await visit.Configs.GetEffectiveAsync(
                new()
                {
                    View = view,
                    Secrets = SecretAccess.Reveal,
                    RevealedKey = model.Present.Published?.Key ?? visit.Query("key"),
                },
                cancellationToken: visit.Aborted
            );
            model = model with
            {
                Revealed = all.Settings.FirstOrDefault(one => one.Key == model.Present.Published?.Key)?.Value,
            };
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            model = model with { Problem = PageProblem.Of(e) };
        }

        await visit.ShowAsync<KeyView>(model, model.Problem?.Status ?? StatusCodes.Status200OK);
    }

    private static ConfigurationId Id(Visit visit, string name) =>
        new()
        {
            Application = visit.Route("app"),
            Environment = visit.Route("env"),
            Name = name.Length > 0 ? name : "application",
        };

    private static async Task<KeyModel> ReadAsync(Visit visit, ConfigurationId id, string key)
    {
        var present = await PresentKey.ReadAsync(visit, id, key);
        var head = await EnvironmentHead.ReadAsync(visit, mayBeMissing: true);
        return new(head, id.Name, visit.Query("key"), key, "", present)
        {
            Fields = await SchemaFields.ReadAsync(visit, key.Length > 0 ? [key] : []),
        };
    }

    private static async Task SaveAsync(Visit visit)
    {
        var (key, value) = (visit.Form("key").Trim(), LineEnds.Take(visit, "value"));
        var request = new EditDraftRequest
        {
            Id = Id(visit, visit.Form("name")),
            Author = Authors.Take(visit),
            IfMatch = visit.Form("etag"),
        };
        if (visit.Form("do") == "remove")
        {
            request.Remove.Add(key);
        }
        else
        {
            var type = Enum.TryParse<SettingType>(visit.Form("type"), out var chosen) ? chosen : default;
            request.Set.Add(key, type == SettingType.Null ? "" : value);
            if (type != SettingType.Unspecified)
            {
                request.ValueTypes.Add(key, type);
            }
        }

        PageProblem? problem = null;
        try
        {
            if (await PresentKey.SaveAsync(visit, request) is { } draft)
            {
                await GoOnAsync(visit, draft);
                return;
            }
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Unauthenticated)
        {
            problem = visit.ProblemOfWrite(e);
        }

        // After a conflict the page shows what is there now, so a writer who saves again knows what is replaced. After
        // any other problem the writer has seen nothing new. In a list that has changed, the index may now mean another
        // element, so the writer must choose it again.
        var isInList = problem?.Detail?.Collisions.Any(one => PresentKey.Holds(one.Key, key)) is true;
        var model = await ReadAsync(visit, request.Id, key);
        await visit.ShowAsync<KeyView>(
            model with
            {
                Seen =
                    !isInList && problem is null or { Detail.Code: "conflict" }
                        ? model.Seen
                        : (visit.Form(PresentKey.ShownField), visit.Form("etag")),
                Value = SecretFields.Returned(visit, value),
                Type = request.ValueTypes.GetValueOrDefault(key),
                Problem = problem,
                IsTaken = problem is null,
                HasListMoved = isInList,
            },
            problem?.Status ?? StatusCodes.Status409Conflict
        );
    }

    /// <summary>Continue to the page of changes, unless there is a warning or the form was in a row.</summary>
    public static Task GoOnAsync(Visit visit, Draft draft)
    {
        var changes = $"{Link.Environment(draft.Id.Application, draft.Id.Environment)}/changes";
        return draft.Notes.Count == 0 && visit.Form("in") != "row"
            ? visit.GoTo(changes)
            : visit.ShowAsync<Saved>(new SavedModel(changes, draft.Notes));
    }
}

/// <param name="Next">The next page.</param>
/// <param name="Notes">What the writer should know.</param>
public sealed record SavedModel(string Next, IReadOnlyList<string> Notes);
