using Concord.Configuration.Releases;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Bulk;

/// <summary>Everything that a caller may read, from one state of the store.</summary>
public sealed record ConfigExport(
    List<ApplicationFiles> Applications,
    List<PublishedHead> Heads,
    List<StoredDraft> Drafts
)
{
    /// <summary>A character is in memory as text, and again in the encoded answer.</summary>
    internal const long BytesPerCharacter = 3;

    /// <summary>The caller may publish foreign names.</summary>
    public bool AcceptsForeignNames { get; private init; }

    /// <param name="names">Empty means all applications.</param>
    public static Task<ConfigExport> ReadAsync(
        ConfigStore store,
        IReadOnlyList<string> names,
        bool withDrafts,
        CancellationToken cancellation
    ) => store.ReadAsync(state => Read(store, state, names, withDrafts), cancellation);

    private static ConfigExport Read(ConfigStore store, ConfigState state, IReadOnlyList<string> names, bool withDrafts)
    {
        var (export, bytes) = (
            new ConfigExport([], [], []) { AcceptsForeignNames = ForeignNamePolicy.MayName(state.Rights) },
            0L
        );
        var applications =
            names.Count == 0
                ? state.VisibleApplications()
                : names.Select(static name => ConfigNames.Application(name, "applications")).Distinct();
        foreach (var name in applications)
        {
            state.Rights.RequireSome(name, null);
            var all = state.AllHeads(name).ToList();
            var heads = all.FindAll(head => state.Rights.MayRead(head.Path));
            var files = Retain(
                heads
                    .Where(static head => !head.Removed)
                    .Select(head => new ConfigFile(head.Path, state.Document(head)!)),
                static file => file.Path.HeldBytes + file.Document.Content.Length
            );
            var schema = StoredSchema.Find(state, name);
            if (heads.Count > 0)
            {
                bytes += BytesPerCharacter * (schema?.Content.Length ?? 0);
                export.Heads.AddRange(heads);
                var known = new Dictionary<string, string>();
                if (schema is not null)
                {
                    known[ApplicationFiles.SchemaFile] = KnownVersions.StampOf(schema);
                }

                export.Applications.Add(
                    new(name, files, schema?.Content, ExportStamp.Of(state, all, schema)) { Known = known }
                );
            }

            if (withDrafts)
            {
                export.Drafts.AddRange(
                    Retain(state.Drafts(name).Where(draft => state.Rights.MayReadDraft(draft.Path)), static draft =>
                        draft.Characters
                    )
                );
            }
        }

        return export;

        List<T> Retain<T>(IEnumerable<T> items, Func<T, int> characters)
        {
            var list = store.Retain(items, one => BytesPerCharacter * characters(one), bytes).ToList();
            bytes += BytesPerCharacter * list.Sum(characters);
            return list;
        }
    }
}
