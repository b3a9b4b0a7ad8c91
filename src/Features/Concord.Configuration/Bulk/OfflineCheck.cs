using Concord.Configuration.Drafts;
using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Bulk;

/// <summary>Checks files without a server, as the first release of an empty store.</summary>
public sealed class OfflineCheck
{
    private readonly ConfigState _empty = new(new KeySpace().View, new(), ConfigRights.Everything);
    private readonly List<ConfigError> _errors = [];
    private readonly List<string> _warnings = [];

    public OfflineCheck(IReadOnlyList<ApplicationFiles> applications)
    {
        var parsed = applications.ToDictionary(static one => one.Name, Parse);
        foreach (var application in applications)
        {
            Try(() => CheckViews(application, parsed));
        }
    }

    public IReadOnlyList<ConfigError> Errors => [.. _errors.DistinctBy(static one => one.Message)];

    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Null if a file is malformed.</summary>
    private List<DocumentChange>? Parse(ApplicationFiles application)
    {
        var (changes, errors) = (new List<DocumentChange>(), _errors.Count);
        Try(() => DraftBatch.RequireDistinct(_empty, application.Files.Select(static file => file.Path)));
        foreach (var (path, document) in application.Files)
        {
            Try(() => changes.Add(new(path, 0, null, DraftBatch.Naming(path, () => Parse(path, document)))));
        }

        return _errors.Count == errors ? changes : null;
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
            _warnings.AddRange(ContentNotes.Of(path, tree, []));
            _warnings.AddRange(
                Misreadings.Of(document, tree).Take(AsWritten.Listed).Select(one => AsWritten.Note(path, one))
            );
        }

        return DraftReferences.Decide(_empty, path, document);
    }

    private void CheckViews(ApplicationFiles application, Dictionary<string, List<DocumentChange>?> parsed)
    {
        var schema = application.ToSchema("", default)?.Compile();
        if (parsed[application.Name] is not { } own)
        {
            return;
        }

        var lists = own.FindAll(static one => one.Path.IsImports);
        var imported = lists
            .SelectMany(one => Imports.Parse(one.After!, application.Name))
            .Select(static one => one.Application)
            .Distinct()
            .ToList();
        if (imported.Find(name => parsed.GetValueOrDefault(name) is null) is { } missing)
        {
            _warnings.Add(
                $"Only the syntax of '{application.Name}' was checked: its import '{missing}' has no valid files here."
            );
            return;
        }

        var changes = own.Concat(imported.SelectMany(name => parsed[name]!)).ToList();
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
            : ConfigSchemas.Check(context.After, application.Name, schema, opensSecrets: false).Violations;
        _errors.AddRange(
            violations.Select(one => new ConfigError(
                ConfigErrorCode.SchemaViolation,
                $"{one}.",
                "",
                $"Correct the setting, or {application.SchemaPath}."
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
            _errors.Add(e.Error);
        }
    }
}
