using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Kernel;
using Concord.Settings;

namespace Concord.Api.Compatible.Spring;

/// <summary>The read API of a Spring Cloud Config server.</summary>
internal sealed class SpringApi(NamedViews views, ConfigReader reader, CompatibleOptions options) : IAdapter
{
    /// <summary>Each name of a request is one more view or look-up.</summary>
    private const int NamesMax = 32;

    public static EndpointPolicy Policy { get; } =
        EndpointPolicy.User with
        {
            Errors = SpringBootJson.Errors,
            Work = WorkClass.ConfigRead,
            IsReadOnly = true,
        };

    public void Map(LazyRoutes routes) => routes.Add(Policy, group =>
        {
            group
                .MapGet("/actuator/health", static http => http.RespondAsync(new JsonObject { ["status"] = "UP" }))
                .WithMetadata(SpringBootJson.Open);
            group.Map("/{**path}", RouteAsync);
        });

    private static string[] ListOf(string text) =>
        text.Split(',', StringSplitOptions.TrimEntries) is { Length: <= NamesMax } names
            ? names
            : throw AdapterErrors.Invalid($"A list has more than {NamesMax} names.", "path", "Leave some out.");

    /// <summary>A number stays a text if a client would change it, as it turns 1.10 into 1.1.</summary>
    private static JsonNode ValueOf(ResolvedSetting setting) =>
        ViewRenderer.KindOf(setting) switch
        {
            ScalarKind.Boolean => bool.Parse(setting.Value),
            ScalarKind.Number
                when double.TryParse(setting.Value, CultureInfo.InvariantCulture, out var number)
                    && number.ToString(CultureInfo.InvariantCulture) == setting.Value => number,
            _ => setting.Value,
        };

    private static JsonObject SourceOf(ResolvedView view, ConfigNode? part) =>
        new(
            JavaKeys
                .Of(view, tree: part)
                .Select(static one => KeyValuePair.Create<string, JsonNode?>(one.Name, ValueOf(one.Setting)))
        );

    private static bool IsFlat(string file) =>
        DocumentName.Parse(file).Format is not null && file.Contains('-', StringComparison.Ordinal);

    /// <summary>The routes differ only in the number and the ends of their segments.</summary>
    private Task RouteAsync(HttpContext http) =>
        (HttpMethods.IsGet(http.Request.Method) ? http.PathPart("path").TrimEnd('/').Split('/') : []) switch
        {
            [var file] when IsFlat(file) => FlatAsync(http, file, ""),
            [var label, var file] when IsFlat(file) => FlatAsync(http, file, label),
            [not ("encrypt" or "actuator") and var name, var profiles] => EnvironmentAsync(http, name, profiles, null),
            [var name, var profiles, var file] when http.Request.Query.ContainsKey("useDefaultLabel") => FileAsync(
                http,
                NameOf(http, name, profiles, ""),
                file
            ),
            [var name, var profiles, var label] => EnvironmentAsync(http, name, profiles, label),
            [var name, var profiles, var label, var file] => FileAsync(http, NameOf(http, name, profiles, label), file),
            _ => throw AdapterErrors.Unsupported(
                http,
                "Read GET /APPLICATION/PROFILE. Change settings and store secrets with 'concord config put'."
            ),
        };

    private async Task EnvironmentAsync(HttpContext http, string applications, string profiles, string? label)
    {
        var (sources, release) = (new JsonArray(), 0L);
        foreach (var application in ListOf(applications))
        {
            // The first source wins, so the shared settings of an unknown name must not come before real ones.
            var name = NameOf(http, application, profiles, label ?? "");
            var below = sources.Count;
            foreach (var (rank, found) in (await ReadAsync(http, name)).Index())
            {
                // Spring Boot finds the precedence of a source by the profile in its name.
                var source = new JsonObject
                {
                    ["name"] = $"{application}-{profiles} ({found.Key.Environment})",
                    ["source"] = SourceOf(
                        found,
                        rank == 0 ? null : views.LayerOf(http.Context(), found, name.Instance)
                    ),
                };
                sources.Insert(found.Key.Application == name.Application ? 0 : below, source);
                release = Math.Max(release, found.Release);
            }
        }

        await http.RespondAsync(
            new JsonObject
            {
                ["name"] = applications,
                ["profiles"] = new JsonArray([.. ListOf(profiles).Select(static one => (JsonNode)one)]),
                ["label"] = label,
                ["version"] = release == 0 ? null : release.ToString(CultureInfo.InvariantCulture),
                ["state"] = null,
                ["propertySources"] = sources,
            }
        );
    }

    private Task FlatAsync(HttpContext http, string file, string label)
    {
        var document = DocumentName.Parse(file);
        var dash = document.Stem.LastIndexOf('-');
        return DocumentAsync(http, NameOf(http, document.Stem[..dash], document.Stem[(dash + 1)..], label), document);
    }

    private Task FileAsync(HttpContext http, SpringName name, string file)
    {
        var document = DocumentName.Parse(file);
        return DocumentAsync(http, name with { Configuration = ForeignNames.Fold(document.Stem) }, document);
    }

    private async Task DocumentAsync(HttpContext http, SpringName name, DocumentName document)
    {
        var view = await ReadAsync(http, name) switch
        {
            [] => throw AdapterErrors.NotFound("Nothing is published under this name.", "See 'concord config list'."),
            [var only] => only,
            _ => throw AdapterErrors.Invalid("Several profiles are environments.", "path", "Name one of them."),
        };
        await http.RespondAsync(Encoding.UTF8.GetBytes(document.Render(view)), document.ContentType);
    }

    /// <summary>The view of each profile that is an environment, lowest first.</summary>
    private async Task<List<ResolvedView>> ReadAsync(HttpContext http, SpringName name)
    {
        var (request, stack) = (http.Context(), new List<ResolvedView>());
        request.ReleasePermit();
        var isNewest = await views.TryCatchUpAsync(request.Cancellation);
        try
        {
            while ((await views.ReadAsync(request, name with { Rank = stack.Count }, Note)).Encoded is { } view)
            {
                stack.Add(view);
            }
        }
        catch (RequestException e) when (e.Error.Kind == ErrorKind.PermissionDenied && name.Profiles is ["default"])
        {
            // Spring Boot asks for this profile first, also with rights that cover only its real one.
            return await ReadAsync(http, name with { Profiles = [] });
        }

        return isNewest || stack.FirstOrDefault()?.Key.Application == name.Application
            ? stack.FindAll(static view => view.Layers.Layers.Count > 0)
            : throw NamedViews.Uncertain();

        ResolvedView Note(ConfigQuery query, ResolvedView view)
        {
            if (view.Layers.Layers.Count > 0)
            {
                reader.For(request).NoteRead(query, view);
            }

            return view;
        }
    }

    private SpringName NameOf(HttpContext http, string application, string profiles, string label) =>
        new(
            ForeignNames.Application(application),
            Array.ConvertAll(ListOf(profiles), ForeignNames.Fold),
            SpringLabel.Parse(label),
            options.Environment,
            InstanceIdentity.At(http.CallerAddress(), "spring")
        );
}
