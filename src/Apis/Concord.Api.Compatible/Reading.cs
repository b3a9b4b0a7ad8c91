using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Model;
using Concord.Migration.Serving;

namespace Concord.Api.Compatible;

/// <summary>The client for which a named document is read.</summary>
internal sealed record Asker(InstanceIdentity Instance, Labels Labels, KeyStyle Style)
{
    /// <summary>0 is the newest.</summary>
    public long Release { get; init; }

    /// <summary>The environment that the request names. Its documents may override a part of the defaults.</summary>
    public string Environment { get; init; } = ConfigNames.DefaultEnvironment;
}

/// <summary>A view that a client finds by convention.</summary>
/// <param name="Part">What it gets of the view's tree. Null is all of it.</param>
internal sealed record FoundView(ResolvedView View, ConfigNode? Part);

internal sealed record SecretsOfView(Scope Scope, long Release, ShownSecrets Shown);

/// <summary>
/// The reads for one answer, from one state of the store and under one permit. Each view is authorized and recorded, so
/// the answer can be shared by all who read the same views, and its client can wait for them to change.
/// </summary>
/// <param name="published">Has the server's rights, so that a name means the same for every caller.</param>
internal sealed class Reading(ConfigSnapshot published, ConfigSnapshot visible, SharedAnswers answers)
{
    private readonly List<(ConfigQuery Query, ResolvedView View)> _views = [];

    private readonly List<(ResolvedView View, NamedPart Part)> _parts = [];
    private readonly HashSet<ConfigQuery> _shared = [];
    private readonly Dictionary<ResolvedView, ShownSecrets?> _shown = [];

    /// <summary>The environments that the client runs in. It reads what they import as separate documents.</summary>
    public IReadOnlyList<Scope> Importers { get; set; } = [];

    public ConfigSnapshot Published => published;

    public ForeignIndex Names => field ??= published.ForeignNames;

    public IReadOnlyList<(ConfigQuery Query, ResolvedView View)> Views => _views;

    /// <summary>The secrets that the answer may have, for the audit log.</summary>
    public IEnumerable<SecretsOfView> Secrets =>
        from one in _shown
        where one.Value is not null
        select new SecretsOfView(one.Key.Key.Scope, one.Key.Release, one.Value);

    public CanaryState Canaries => published.Canaries.And(visible.Canaries);

    /// <summary>An index for blocking clients. It changes with each release that can change the answer.</summary>
    public long Revision =>
        _views
            .Select(one => published.RevisionForAnyLabels(one.View))
            .Concat(_parts.Select(one => published.RevisionOf(one.View, one.Part.Path)))
            .Append(_parts.Count > 0 ? Names.Revision : 0)
            .Max();

    /// <summary>The documents that were read by name through a view.</summary>
    public NamedParts PartsOf(ResolvedView view) =>
        NamedParts.Of(_parts.Where(one => one.View == view).Select(static one => one.Part));

    /// <exception cref="ConfigException">The caller may not read it.</exception>
    public ResolvedView View(ConfigQuery query)
    {
        if (_views.Find(one => one.Query == query).View is { } known)
        {
            return known;
        }

        if (query.Key.Release > 0 && query.Key.Release > published.LastRelease)
        {
            throw AdapterErrors.NotFound($"There is no release {query.Key.Release}.", "See 'concord config history'.");
        }

        var selection = visible.Select(query);
        visible.Require(Needed(selection.Layers.Access, query));
        var view = published.Get(selection);
        visible.Require(Needed(view.Access, query));
        if (!visible.Allows(view.Access))
        {
            _shared.Add(query);
        }

        _views.Add((query, view));
        _shown.TryAdd(view, view.Access.Shown);
        return view;
    }

    /// <summary>True if the caller got the view as a part of the importer's. It may not follow it by itself.</summary>
    public bool IsShared(ConfigQuery query) => _shared.Contains(query);

    /// <summary>
    /// Clients read the documents of a migrated application by their names, and stack them. So any other name of it
    /// gives only what was added in Concord.
    /// </summary>
    /// <param name="isProfile">The client lays the answer over the defaults.</param>
    /// <returns>Null if that is nothing. The function must run within <see cref="Share"/>.</returns>
    public Func<FoundView>? Find(string system, ConfigQuery query, bool isProfile)
    {
        if (Names.HasApplication(system, query.Key.Application))
        {
            return Unnamed(system, query, isProfile);
        }

        var view = View(query);
        return () => new(view, isProfile ? ViewParts.Profile(published, view, query.Instance) : null);
    }

    /// <inheritdoc cref="Find"/>
    public Func<FoundView>? Unnamed(string system, ConfigQuery query, bool isProfile)
    {
        var shows = ViewParts.IsUnnamed(Names, system, isProfile);
        if (!published.Select(query).Layers.Layers.Any(layer => shows(layer.Head.Path)))
        {
            return null;
        }

        var view = View(query);
        return () => new(view, ViewParts.Only(view, shows));
    }

    /// <summary>The text of a name. Null if none of its parts is published.</summary>
    public Answer? Whole(ForeignDocument name, Asker asker)
    {
        var parts = name.Parts.Select(part => Part(name, part, asker)).OfType<Answer>().ToList();
        return parts switch
        {
            [] => null,
            [var only] when !name.HasByteOrderMark => only,
            _ => Share((name.System, name.Name), () => new(name.Join(parts.Select(static one => one.Text)))),
        };
    }

    /// <summary>The keys of a part as the other system sends them. Null if it is not published.</summary>
    public IReadOnlyList<ForeignValue>? Values(ForeignDocument name, ForeignPart part, Asker asker) =>
        Part(name, part, asker) is { } text
            ? answers.Get(
                (nameof(Values), ViewOf(part, asker).Key, name.System, name.Name, part),
                text,
                () => Parse(name, text.Text),
                BytesOf
            )
            : null;

    /// <summary>Makes an answer once for everybody who has read the same views.</summary>
    /// <param name="question">Everything else that it depends on.</param>
    public Answer Share(object question, Func<Answer> make) => Share(question, make, static one => one.HeldBytes);

    /// <inheritdoc cref="Share(object, Func{Answer})"/>
    public T Share<T>(object question, Func<T> make, Func<T, long> bytesOf) =>
        answers.Get(
            (
                question,
                _views is [var only]
                    ? only.View.Key.Text
                    : string.Join(' ', _views.Select(static one => one.View.Key.Text))
            ),
            _views.Aggregate((object)Names.Revision, static (others, one) => (others, one.View.Token)),
            make,
            bytesOf
        );

    public static long BytesOf(IReadOnlyList<ForeignValue> values) =>
        values.Sum(static one => 96L + (sizeof(char) * (one.Key.Length + one.Text.Length)));

    private static List<ForeignValue> Parse(ForeignDocument name, string text)
    {
        try
        {
            return ForeignValues.Of(name.ToString(), text, name.Format, name.Name.EndsWith('/') ? '/' : '.');
        }
        catch (MigrationException)
        {
            // The parser's message may quote a secret.
            throw AdapterErrors.Invalid($"{name} is not valid {name.Format.Word()}.", "name", "Correct its document.");
        }
    }

    /// <summary>The rights for a view or a document, as a part of an importer's view if necessary.</summary>
    private ViewAccess Needed(ViewAccess access, ConfigQuery query)
    {
        if (Importers.Count == 0 || visible.Allows(access))
        {
            return access;
        }

        var asParts =
            from importer in Importers
            let key = new ViewKey(
                importer.Application,
                importer.Environment,
                [ConfigNames.DefaultName],
                query.Key.Labels,
                query.Key.Release
            )
            select access.Within(published.Select(query with { Key = key }).Layers);
        return asParts.FirstOrDefault(visible.Allows) ?? access;
    }

    private Answer? Part(ForeignDocument name, ForeignPart part, Asker asker)
    {
        var view = ViewOf(part, asker);
        _parts.Add((view, new(name.System, part.Path)));
        var (text, access) = answers.Get(
            (view.Key, name.System, name.Format, part.Path, asker.Style),
            (view.Token, Names.Revision),
            () => PartText.Of(published, view, name, part, asker.Style),
            static one => one.Text?.HeldBytes ?? 0
        );
        if (access is not null)
        {
            visible.Require(Needed(access, QueryOf(part, asker)));
            _shown[view] = ShownSecrets.Union(_shown[view], access.Shown);
        }

        return text;
    }

    /// <summary>
    /// The view decides between the stable release and that of a rollout, and its instance is listed.
    /// </summary>
    private ResolvedView ViewOf(ForeignPart part, Asker asker) => View(QueryOf(part, asker));

    private static ConfigQuery QueryOf(ForeignPart part, Asker asker)
    {
        var path = part.Path;
        var environment = path.Environment == ConfigNames.DefaultEnvironment ? asker.Environment : path.Environment;
        var labels = path.Audience.IsEmpty
            ? asker.Labels
            : Labels.From(path.Audience.Items.UnionBy(asker.Labels.Items, static one => one.Key), "labels");
        return new(new(path.Application, environment, [path.Name], labels, asker.Release), asker.Instance)
        {
            IsTyped = true,
        };
    }
}
