using Concord.Configuration.Drafts;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>What a pull does with the file of one configuration or schema.</summary>
/// <param name="Name">The key in <see cref="ApplicationFiles.Known"/>.</param>
public sealed record PulledFile(string Application, string Name)
{
    /// <summary>As the directory names it. Null for a schema.</summary>
    public ConfigPath? Path { get; init; }

    /// <summary>Null if the file stays as it is, or is removed.</summary>
    public ConfigDocument? Document { get; init; }

    public bool Removes { get; init; }

    /// <summary>Both sides have changed the same thing, so the file stays as it is.</summary>
    public bool HasConflict { get; init; }

    /// <summary>The keys that are taken over, or those in conflict. Empty if it concerns the text as a whole.</summary>
    public IReadOnlyList<string> Keys { get; init; } = [];

    /// <summary>What the file knows afterwards. Empty if that stays as it is.</summary>
    public string Stamp { get; init; } = "";
}

/// <summary>Merges what was changed by hand into files, three ways. It writes nothing, and opens no secret.</summary>
public static class ConfigPull
{
    /// <exception cref="ConfigException">A file is malformed or may not be read, or a name matches nothing.</exception>
    public static Task<List<PulledFile>> ReadAsync(
        ConfigStore store,
        IReadOnlyList<ApplicationFiles> applications,
        FileSelection selection,
        CancellationToken cancellation
    ) =>
        store.ReadAsync(
            state =>
                store
                    .Retain(Pull(state, applications, selection), static one =>
                        ConfigExport.BytesPerCharacter * (one.Document?.Content.Length ?? 0)
                    )
                    .ToList(),
            cancellation
        );

    private static IEnumerable<PulledFile> Pull(
        ConfigState state,
        IReadOnlyList<ApplicationFiles> applications,
        FileSelection selection
    )
    {
        ApplicationFiles.RequireSeparate(applications);
        var (staged, documents) = (state.StagedPaths().ToHashSet(), new List<ConfigPath>());
        foreach (var application in applications.Where(one => selection.Selects(one.Name)))
        {
            DraftBatch.RequireDistinct(state, application.Files.Select(file => state.Spelled(file.Path)));
            var files = application.Files.ToDictionary(file => state.Spelled(file.Path));
            var paths = state
                .AllHeads(application.Name)
                .Select(static head => head.Path)
                .Where(state.Rights.MayRead)
                .Union(files.Keys)
                .Where(path => selection.Selects(path) && !selection.Ignores(path))
                .ToList();
            paths.ForEach(state.Rights.RequireRead);
            documents.AddRange(paths);
            var known = new KnownVersions(state, application);
            var pulled = paths
                .Select(path =>
                    DraftBatch.Naming(path, () =>
                        Pull(state, path, files.GetValueOrDefault(path), known.Of(path), staged.Contains(path))
                    )
                )
                .Append(
                    selection.SelectsSchema(application.Name, paths) ? PullSchema(state, application, known) : null
                );
            foreach (var file in pulled.OfType<PulledFile>())
            {
                yield return file;
            }
        }

        selection.RequireMatches(applications, documents);
    }

    /// <summary>Null if nobody has changed the configuration by hand.</summary>
    private static PulledFile? Pull(ConfigState state, ConfigPath path, ConfigFile? file, long known, bool isStaged)
    {
        if (state.Head(path) is not { } head || head.Release <= known)
        {
            return null;
        }

        // The files have started this rollout, so they keep its change for as long as it runs.
        var rollout = isStaged ? state.StagedIn(new(path.Application, path.Environment))!.Release : long.MaxValue;
        var theirs = rollout <= known ? state.StagedDocument(path, rollout) : state.Document(head);
        var before = KnownVersions.At(state, path, known);
        if (theirs == before || (file is null && (theirs is null || Unmanaged.StaysWithoutFile(path, theirs))))
        {
            return null;
        }

        // The end of a rollout is still to be merged, whichever way it ends.
        var pulled = new PulledFile(path.Application, KnownVersions.KeyOf(path))
        {
            Path = file?.Path ?? path,
            Stamp = isStaged ? "" : ExportStamp.Of(state, head.Release),
        };
        var ours = file is null ? null : Comparable(path, file.Document, before, theirs);
        var merged = DocumentMerge.Merge(
            path,
            WithLineEndsOf(ours, path, before),
            WithLineEndsOf(ours, path, theirs),
            ours,
            checkpoint: state.Checkpoint
        );
        if (merged.Collisions.Count > 0 || merged.Loss is not null)
        {
            var keys = merged.Collisions.Select(static one => one.Key).Where(static key => key.Length > 0);
            return pulled with { HasConflict = true, Keys = [.. keys], Stamp = "" };
        }

        return merged.Document == ours
            ? pulled
            : pulled with
            {
                Document = merged.Document,
                Removes = merged.Document is null,
                Keys = DocumentMerge.Changes(
                    KeyHistory.Settings(path, ours),
                    KeyHistory.Settings(path, merged.Document)
                ),
            };
    }

    /// <summary>
    /// The file as an apply reads it, so that old masks and missing secrets do not count as its edits.
    /// </summary>
    private static ConfigDocument Comparable(
        ConfigPath path,
        ConfigDocument file,
        ConfigDocument? before,
        ConfigDocument? theirs
    )
    {
        file = file with { KeepsReferences = file.KeepsReferences ?? (before ?? theirs)?.KeepsReferences };
        if (path.IsImports)
        {
            Imports.Parse(file, path.Application);
        }
        else
        {
            file.Parse(path.Name);
        }

        // If neither version has its secrets, the file is merged as it is, and a difference is a conflict.
        foreach (var version in (ConfigDocument?[])[theirs, before])
        {
            var renewed = file;
            var error = Attempt.Of(() =>
                renewed = Unmanaged
                    .WithSecrets(path, FileSecrets.WithCurrentMasks(path, file, version), version, () => before)
                    .Document
            );
            if (error is null)
            {
                return renewed;
            }
        }

        return file;
    }

    /// <summary>A checkout on Windows has other line ends than the pipeline has applied.</summary>
    private static ConfigDocument? WithLineEndsOf(ConfigDocument? file, ConfigPath path, ConfigDocument? document)
    {
        if (file is null || document is null)
        {
            return document;
        }

        var lineEnd = file.Content.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
        var converted = document with
        {
            Content = ConfigDocument.WithLineFeeds(document.Content).Replace("\n", lineEnd, StringComparison.Ordinal),
        };
        return converted.EqualsExceptLineEnds(document, path.IsImports) ? converted : document;
    }

    /// <summary>A schema has no history to merge with, so it replaces only a file that nobody has edited.</summary>
    private static PulledFile? PullSchema(ConfigState state, ApplicationFiles application, KnownVersions known)
    {
        state.Rights.RequireSome(application.Name, null);
        if (StoredSchema.Find(state, application.Name) is not { } stored || known.Knows(stored))
        {
            return null;
        }

        var pulled = new PulledFile(application.Name, ApplicationFiles.SchemaFile)
        {
            Stamp = KnownVersions.StampOf(stored),
        };
        var lineEnd = application.Schema?.Contains("\r\n", StringComparison.Ordinal) is true ? "\r\n" : "\n";
        var text = ConfigDocument.WithLineFeeds(stored.Content).Replace("\n", lineEnd, StringComparison.Ordinal);
        return application.HasSchemaOf(stored) ? pulled
            : application.Schema is null || known.IsUnedited(application.Schema)
                ? pulled with
                {
                    Document = new(ConfigFormat.Json, text),
                }
            : pulled with { HasConflict = true, Stamp = "" };
    }
}
