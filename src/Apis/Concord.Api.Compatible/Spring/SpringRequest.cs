using System.Globalization;
using System.Text.Json.Nodes;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Serving;

namespace Concord.Api.Compatible.Spring;

/// <summary>What a client of a Config Server asks for. Names are as it has sent them.</summary>
/// <param name="Fallback">The environment if no profile is one.</param>
internal sealed record SpringRequest(
    string[] Applications,
    string[] Profiles,
    SpringLabel Label,
    string Fallback,
    Asker Asker
)
{
    /// <summary>False on a member that may be behind. It must not report that something is missing.</summary>
    public bool IsNewest { get; init; }

    /// <summary>Together with the views that are read, it decides the answer.</summary>
    public object Question => (string.Join(',', Applications), string.Join(',', Profiles), Label.Branch, Asker.Style);

    public static List<ForeignValue> ValuesOf(FoundView found, KeyStyle style) =>
        [
            .. JavaKeys
                .Of(found.View.Settings, found.Part ?? found.View.Tree, style: style)
                .Select(static one => new ForeignValue(one.Name, one.Setting.Value, ViewRenderer.KindOf(one.Setting))),
        ];

    /// <summary>The property sources as a JSON array, highest first, and the newest release among them.</summary>
    public (Answer Sources, long Release) Environment(Reading reading)
    {
        var named = SpringFiles.Find(reading, this)?.Sources();
        var views = named is null ? Views(reading) : [];
        if (named is [] && !IsNewest)
        {
            throw NamedViews.Uncertain();
        }

        var sources = reading.Share((Question, named is null), () =>
            Answer.Of(new JsonArray([.. (named ?? SourcesOf(reading, views)).AsEnumerable().Reverse().Select(Json)]))
        );
        return (sources, reading.Views.Select(static one => one.View.Release).DefaultIfEmpty().Max());
    }

    /// <summary>The sources without any migrated file, lowest first.</summary>
    public List<SpringSource> ViewSources(Reading reading)
    {
        var views = Views(reading);
        return reading.Share(
            (nameof(ViewSources), Question),
            () => SourcesOf(reading, views),
            static sources => sources.Sum(static one => Reading.BytesOf(one.Values))
        );
    }

    /// <summary>All settings as one document, or one file.</summary>
    /// <param name="path">Null for all settings.</param>
    public Answer Document(Reading reading, DocumentName document, string? path, bool fillsPlaceholders)
    {
        var files = SpringFiles.Find(reading, this);
        var configuration = path is null ? ConfigNames.DefaultName : ForeignNames.Fold(document.Stem);
        if (path is not null && files is { AreOwn: true } && Stack(reading, Applications[^1], configuration) is not [])
        {
            files = null;
        }

        if (
            (
                path is null
                    ? files?.Document(document.Format!.Value, fillsPlaceholders)
                    : files?.File(path, fillsPlaceholders)
            ) is
            { } named
        )
        {
            return named;
        }

        return Stack(reading, string.Join(',', Applications), configuration) switch
        {
            [] => throw AdapterErrors.NotFound("Nothing is published under this name.", "See 'concord config list'."),
            [var only] => reading.Share((nameof(Document), only.Key.Text, document.Format), () =>
                new(document.Render(new(only, null), KeyStyle.Java))
            ),
            _ => throw AdapterErrors.Invalid("Several profiles are environments.", "path", "Name one of them."),
        };
    }

    private static JsonNode Json(SpringSource source) =>
        new JsonObject
        {
            ["name"] = source.Name,
            ["source"] = new JsonObject(
                source.Values.Select(static one => KeyValuePair.Create<string, JsonNode?>(one.Key, Json(one)))
            ),
        };

    /// <summary>A number stays a text if a client would change it, as it turns 1.10 into 1.1.</summary>
    private static JsonNode Json(ForeignValue value) =>
        value.Kind switch
        {
            ScalarKind.Boolean => bool.Parse(value.Text),
            ScalarKind.Number
                when double.TryParse(value.Text, CultureInfo.InvariantCulture, out var number)
                    && number.ToString(CultureInfo.InvariantCulture) == value.Text => number,
            _ => value.Text,
        };

    private List<(string Name, List<ResolvedView> Stack)> Views(Reading reading) =>
        [.. Applications.Select(one => (one, Stack(reading, one, ConfigNames.DefaultName)))];

    /// <summary>Lowest first. The shared settings of an unknown name must not lie above real ones.</summary>
    private List<SpringSource> SourcesOf(Reading reading, List<(string Name, List<ResolvedView> Stack)> views) =>
        [
            .. from application in views.AsEnumerable()
            orderby application.Stack is [var first, ..]
                && first.Key.Application == ForeignNames.Application(application.Name)
            from layer in application.Stack.Index()
            let part = layer.Index == 0 ? null : ViewParts.Profile(reading.Published, layer.Item, Asker.Instance)
            // Spring Boot finds the precedence of a source by the profile in its name.
            let profiles = string.Join(',', Profiles.DefaultIfEmpty("default"))
            let name = $"{application.Name}-{profiles} ({layer.Item.Key.Environment})"
            select new SpringSource(name, ValuesOf(new(layer.Item, part), Asker.Style)),
        ];

    /// <summary>The view of each profile that is an environment, lowest first.</summary>
    private List<ResolvedView> Stack(Reading reading, string application, string configuration)
    {
        var name = new SpringName(
            ForeignNames.Application(application),
            Array.ConvertAll(Profiles, ForeignNames.Fold),
            Label,
            Fallback,
            Asker.Instance
        )
        {
            Configuration = configuration,
        };
        var stack = name.Locate(reading.Published).Select(reading.View).ToList();
        return IsNewest || stack.FirstOrDefault()?.Key.Application == name.Application
            ? stack.FindAll(static view => view.Layers.Layers.Count > 0)
            : throw NamedViews.Uncertain();
    }
}
