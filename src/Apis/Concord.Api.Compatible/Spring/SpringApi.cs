using System.Globalization;
using System.Text.Json.Nodes;
using Concord.Admission;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Kernel;
using Concord.Settings;

namespace Concord.Api.Compatible.Spring;

/// <summary>The read API of a Spring Cloud Config server.</summary>
internal sealed class SpringApi(NamedViews views, CompatibleOptions options) : IAdapter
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

    private static bool IsFlat(string file) =>
        DocumentName.Parse(file).Format is not null && file.Contains('-', StringComparison.Ordinal);

    /// <summary>The routes differ only in the number and the ends of their segments.</summary>
    private Task RouteAsync(HttpContext http) =>
        (HttpMethods.IsGet(http.Request.Method) ? http.PathPart("path").TrimEnd('/').Split('/') : []) switch
        {
            [var file] when IsFlat(file) => FlatAsync(http, file, ""),
            [var label, var file] when IsFlat(file) => FlatAsync(http, file, label),
            [not ("encrypt" or "actuator") and var name, var profiles] => EnvironmentAsync(http, name, profiles, null),
            [var name, var profiles, _, ..] path when http.Request.Query.ContainsKey("useDefaultLabel") => FileAsync(
                http,
                RequestOf(http, name, profiles, ""),
                path[2..]
            ),
            [var name, var profiles, var label] => EnvironmentAsync(http, name, profiles, label),
            [var name, var profiles, var label, _, ..] path => FileAsync(
                http,
                RequestOf(http, name, profiles, label),
                path[3..]
            ),
            _ => throw AdapterErrors.Unsupported(
                http,
                "Read GET /APPLICATION/PROFILE. Change settings and store secrets with 'concord config put'."
            ),
        };

    private async Task EnvironmentAsync(HttpContext http, string applications, string profiles, string? label)
    {
        var (sources, release) = await ReadAsync(
            http,
            RequestOf(http, applications, profiles, label ?? ""),
            static (request, reading) => request.Environment(reading)
        );
        var names = new JsonObject
        {
            ["name"] = applications,
            ["profiles"] = new JsonArray([.. ListOf(profiles).Select(static one => (JsonNode)one)]),
            ["label"] = label,
            ["version"] = release == 0 ? null : release.ToString(CultureInfo.InvariantCulture),
            ["state"] = null,
        };
        await http.RespondAsync(names.ToUtf8("propertySources", sources.Utf8), SpringBootJson.ContentType);
    }

    private Task FlatAsync(HttpContext http, string file, string label)
    {
        var document = DocumentName.Parse(file);
        var dash = document.Stem.LastIndexOf('-');
        return DocumentAsync(
            http,
            RequestOf(http, document.Stem[..dash], document.Stem[(dash + 1)..], label),
            document,
            null
        );
    }

    private Task FileAsync(HttpContext http, SpringRequest request, string[] path) =>
        DocumentAsync(http, request, DocumentName.Parse(string.Join('/', path)), string.Join('/', path));

    private async Task DocumentAsync(HttpContext http, SpringRequest asked, DocumentName document, string? path)
    {
        var fills = http.Request.Query["resolvePlaceholders"] != "false";
        var text = await ReadAsync(http, asked, (request, reading) => request.Document(reading, document, path, fills));
        await http.RespondAsync(text.Utf8, document.ContentType);
    }

    private async Task<T> ReadAsync<T>(HttpContext http, SpringRequest request, Func<SpringRequest, Reading, T> read)
    {
        var context = http.Context();
        context.ReleasePermit();
        request = request with { IsNewest = await views.TryCatchUpAsync(context) };
        try
        {
            return (
                await views.ReadAsync(context, new Once<T>(reading => read(request, reading)), isDelivered: true)
            ).Answer;
        }
        catch (RequestException e) when (e.Error.Kind == ErrorKind.PermissionDenied && request.Profiles is ["default"])
        {
            // Spring Boot asks for this profile first, also with rights that cover only its real one.
            return await ReadAsync(http, request with { Profiles = [] }, read);
        }
    }

    private SpringRequest RequestOf(HttpContext http, string applications, string profiles, string labelText)
    {
        var label = SpringLabel.Parse(labelText);
        var style = http.Style() == KeyStyle.DotNet ? KeyStyle.DotNet : KeyStyle.Java;
        var asker = new Asker(
            InstanceIdentity.At(http.CallerAddress(), "spring"),
            Labels.From(label.Overlays, "path.labels"),
            style
        )
        {
            Release = label.Release,
        };
        return new(ListOf(applications), ListOf(profiles), label, options.Environment, asker);
    }

    /// <summary>These clients never wait for a change.</summary>
    private sealed class Once<T>(Func<Reading, T> read) : IForeignName<T>
    {
        public T Read(Reading reading) => read(reading);
    }
}
