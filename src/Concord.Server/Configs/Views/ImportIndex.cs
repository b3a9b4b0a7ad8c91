using System.Collections.Immutable;
using Concord.Server.Configs.Model;

namespace Concord.Server.Configs.Views;

/// <summary>
/// Knows which applications import which. So a release finds the applications that it affects without reading
/// everything. The index is made once from all heads. Later, only new releases are read.
/// </summary>
internal sealed class ImportIndex
{
    private volatile Known? _known;

    /// <param name="Release">The last release that the index knows.</param>
    /// <param name="Revision">The revision that wrote this release. It shows whether the store is still the same
    /// one.</param>
    /// <param name="Importing">For each imported application, the lists of imports that name it.</param>
    private sealed record Known(
        long Release,
        long Revision,
        ImmutableDictionary<string, ImmutableHashSet<ConfigPath>> Importing
    );

    /// <summary>Lists of imports that name an application, or did so earlier. The caller checks each.</summary>
    /// <param name="state">The state without planned changes.</param>
    public IReadOnlyCollection<ConfigPath> Candidates(ConfigState state, string application) =>
        At(state).Importing.GetValueOrDefault(application, []);

    private Known At(ConfigState state)
    {
        var (release, revision) = state.LastRelease();
        var known = _known;
        if (
            known is null
            || (
                known.Release > 0
                && known.Revision <= state.Store.Revision
                && state.Release(known.Release)?.Revision != known.Revision
            )
        )
        {
            known = new(
                release,
                revision,
                Add(ImmutableDictionary<string, ImmutableHashSet<ConfigPath>>.Empty, state, state.ImportLists())
            );
        }
        else if (known.Release < release)
        {
            var touched = new HashSet<ConfigPath>();
            for (var number = known.Release + 1; number <= release; number++)
            {
                touched.UnionWith(
                    (state.Release(number)?.Record.Items ?? [])
                        .Select(static item => item.ConfigPath)
                        .Where(static path => path.IsImports)
                );
            }

            known = new(release, revision, Add(known.Importing, state, touched));
        }

        // An older state may find too many lists, but the caller checks each. If two threads write at the same time,
        // both results are right.
        return _known = known;
    }

    /// <summary>
    /// Nothing is removed: a list that no longer names an application is found and checked, which costs little.
    /// </summary>
    private static ImmutableDictionary<string, ImmutableHashSet<ConfigPath>> Add(
        ImmutableDictionary<string, ImmutableHashSet<ConfigPath>> importing,
        ConfigState state,
        IEnumerable<ConfigPath> lists
    )
    {
        foreach (var list in lists)
        {
            if (state.Head(list) is { Removed: false } head)
            {
                foreach (var import in state.Imports(head))
                {
                    importing = importing.SetItem(
                        import.Application,
                        importing.GetValueOrDefault(import.Application, []).Add(list)
                    );
                }
            }
        }

        return importing;
    }
}
