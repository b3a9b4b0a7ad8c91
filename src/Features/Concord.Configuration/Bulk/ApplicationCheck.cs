using Concord.Configuration.Drafts;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Bulk;

/// <summary>Checks the files of one application for <see cref="OfflineCheck"/>.</summary>
internal sealed class ApplicationCheck
{
    private readonly ApplicationFiles _application;
    private readonly ConfigState _empty = new(new KeySpace().View, new(), ConfigRights.Everything);
    private readonly Lazy<List<DocumentChange>?> _parsed;

    public ApplicationCheck(ApplicationFiles application) => (_application, _parsed) = (application, new(Parse));

    public List<ConfigError> Errors { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>An importer may have parsed the files already, on another thread. Nothing else is shared.</summary>
    public void Run(IReadOnlyDictionary<string, ApplicationCheck> all)
    {
        var own = _parsed.Value;
        Try(() => CheckViews(own, name => all.GetValueOrDefault(name)?._parsed.Value));
    }

    /// <summary>Null if a file is malformed.</summary>
    private List<DocumentChange>? Parse()
    {
        var (changes, errors) = (new List<DocumentChange>(), Errors.Count);
        Try(() => DraftBatch.RequireDistinct(_empty, _application.Files.Select(static file => file.Path)));
        foreach (var (path, document) in _application.Files)
        {
            Try(() => changes.Add(new(path, 0, null, DraftBatch.Naming(path, () => Parse(path, document)))));
        }

        return Errors.Count == errors ? changes : null;
    }

    private ConfigDocument Parse(ConfigPath path, ConfigDocument document)
    {
        if (path.IsImports)
        {
            Imports.Parse(document, path.Application);
        }
        else
        {
            var tree = document.Parse(path.Name, isNew: true);
            TrafficCheck.Layer(path, tree);
            Warnings.AddRange(ContentNotes.Of(path, tree, []));
            Warnings.AddRange(
                Misreadings.Of(document, tree).Take(AsWritten.Listed).Select(one => AsWritten.Note(path, one))
            );
        }

        return DraftReferences.Decide(_empty, path, document);
    }

    private void CheckViews(List<DocumentChange>? own, Func<string, List<DocumentChange>?> parsed)
    {
        var schema = _application.ToSchema("", default)?.Compile();
        if (own is null)
        {
            return;
        }

        var lists = own.FindAll(static one => one.Path.IsImports);
        var imported = lists
            .SelectMany(one => Imports.Parse(one.After!, _application.Name))
            .Select(static one => one.Application)
            .Distinct()
            .ToList();
        if (imported.Find(name => parsed(name) is null) is { } missing)
        {
            Warnings.Add(
                $"Only the syntax of '{_application.Name}' was checked: its import '{missing}' has no valid files here."
            );
            return;
        }

        var changes = own.Concat(imported.SelectMany(name => parsed(name)!)).ToList();
        var context = new ChangeContext(
            _empty,
            new(new("", ""), ChangeKind.Publish, changes),
            new("", "", DryRun: true),
            default
        );
        lists.ForEach(list => ImportCheck.Check(_empty, context.After, list, context.Visibility));
        new ViewValidator().Validate(context);
        var violations = schema is null
            ? []
            : ConfigSchemas.Check(context.After, _application.Name, schema, opensSecrets: false).Violations;
        Errors.AddRange(
            violations.Select(one => new ConfigError(
                ConfigErrorCode.SchemaViolation,
                $"{one}.",
                "",
                $"Correct the setting, or {_application.SchemaPath}."
            )
            {
                Path = one.Layer,
                Line = one.Violation.Line,
                Column = Math.Sign(one.Violation.Line),
            })
        );
    }

    private void Try(Action check)
    {
        try
        {
            check();
        }
        catch (ConfigException e)
        {
            Errors.Add(e.Error);
        }
    }
}
