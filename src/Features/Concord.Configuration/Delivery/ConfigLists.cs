using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

public sealed record ConfigurationEntry(
    ConfigPath Path,
    ConfigFormat Format,
    long Release,
    bool HasDraft,
    long SizeBytes
);

public sealed record EnvironmentEntry(string Name, long Release, int Configurations, int Drafts);

public sealed record ApplicationEntry(string Name, IReadOnlyList<EnvironmentEntry> Environments);

/// <summary>Pages of the applications and configurations that a caller may see.</summary>
internal static class ConfigLists
{
    /// <summary>The objects of one entry in a list of configurations, without its names and labels.</summary>
    private const int EntryBytes = 512;

    /// <summary>The objects of an application or an environment in a list, without its name.</summary>
    private const int NameBytes = 160;

    public static (IReadOnlyList<ApplicationEntry> Applications, string Next) Applications(
        ConfigStore store,
        ConfigState state,
        Page page,
        bool withDeleted = false
    )
    {
        var (names, next) = page.Of(store.Retain(state.VisibleApplications(page.After), BytesOf), static name => name);
        var bytes = names.Sum(BytesOf);
        var applications = new List<ApplicationEntry>();
        foreach (var name in names)
        {
            // One application may have more environments than the budget holds.
            var environments = store
                .Retain(Environments(state, name, withDeleted), static one => BytesOf(one.Name), bytes)
                .ToList();
            bytes += environments.Sum(static one => BytesOf(one.Name));
            if (environments.Count > 0)
            {
                applications.Add(new(name, environments));
            }
        }

        return (applications, next);

        // A name is in memory as a text, and twice more when the answer is sent.
        static long BytesOf(string name) => NameBytes + (4L * name.Length);
    }

    public static (IReadOnlyList<ConfigurationEntry> Configurations, string Next) Configurations(
        ConfigStore store,
        ConfigState state,
        string application,
        string? environment,
        Page page,
        long release
    )
    {
        environment = environment is null ? null : state.Spelled(application, environment);
        state.Rights.RequireSome(application, environment);
        if (environment is null)
        {
            Existence.RequireApplication(state, application, "");
        }
        else
        {
            Existence.RequireEnvironment(state, application, environment, "");
        }

        if (release != 0)
        {
            Existence.RequireRelease(state, release, "release");
            state = state.After(release);
        }

        // Heads and drafts come in the order of the page. A path with labels takes far more memory than its key in the
        // store, so only those of the page are kept.
        var heads = state.AllHeads(application, environment);
        var drafted = (release != 0 ? [] : state.DraftPaths(application, environment))
            .Where(path => string.CompareOrdinal(path.Text, page.After) > 0 && state.Rights.MayReadDraft(path))
            .Take(page.Needed);
        var drafts = store.Retain(drafted, DraftBytes).ToHashSet();
        var listed = heads
            .Where(head => !head.Removed && string.CompareOrdinal(head.Path.Text, page.After) > 0)
            .Where(head => state.Rights.MayRead(head.Path))
            .Take(page.Needed);
        var published = store
            .Retain(listed, static head => head.HeldBytes, drafts.Sum(DraftBytes))
            .ToDictionary(static head => head.Path);
        var (paths, next) = page.Of(
            published.Keys.Union(drafts).OrderBy(static path => path.Text, StringComparer.Ordinal),
            static path => path.Text
        );
        return (
            paths
                .Select(path =>
                    Entry(
                        state,
                        path,
                        published.GetValueOrDefault(path),
                        drafts.Contains(path) ? state.Draft(path) : null
                    )
                )
                .ToList(),
            next
        );

        static long DraftBytes(ConfigPath path) => EntryBytes + path.AnswerBytes;
    }

    /// <summary>The environments in which the caller may see something, in order.</summary>
    public static IEnumerable<EnvironmentEntry> Environments(ConfigState state, string application, bool withDeleted)
    {
        foreach (var environment in state.EnvironmentsWithDrafts(application))
        {
            var (isSeen, release, count) = (false, 0L, 0);
            foreach (
                var head in state.AllHeads(application, environment).Where(head => state.Rights.MayRead(head.Path))
            )
            {
                isSeen |= withDeleted || !head.Removed || head.IsUnreadable;
                (release, count) = (Math.Max(release, head.Release), count + (head.Removed ? 0 : 1));
            }

            var drafts = state.DraftPaths(application, environment).Count(state.Rights.MayReadDraft);
            if (isSeen || drafts > 0)
            {
                yield return new(environment, release, count, drafts);
            }
        }
    }

    private static ConfigurationEntry Entry(ConfigState state, ConfigPath path, PublishedHead? head, StoredDraft? draft)
    {
        var document = head is null ? draft?.Record.Document : state.Document(head);
        return new(
            path,
            head?.Format ?? draft!.Record.Format,
            head?.Release ?? 0,
            draft is not null,
            document is null ? 0 : KeyText.Bytes(document.Content)
        );
    }
}
