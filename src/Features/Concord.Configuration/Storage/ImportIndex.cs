using System.Runtime.InteropServices;
using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>
/// Knows which applications import which. So a release finds the applications that it affects without reading
/// everything. The index is made once from all heads. Later, only new releases are read.
/// </summary>
public sealed class ImportIndex
{
    private readonly Lock _lock = new();

    /// <summary>
    /// For each imported application, the lists of imports that name it. An import may take two bytes in the store. So
    /// sets would take several times the memory of the stored data, which is all that the quota limits.
    /// </summary>
    private Dictionary<string, List<ConfigPath>>? _importing;

    /// <summary>
    /// The lists that the first reading has not reached. That reading may take longer than a call may work, so the
    /// next call continues it.
    /// </summary>
    private Queue<ConfigPath>? _unread;

    /// <summary>The last release that the index knows.</summary>
    private long _release;

    /// <summary>The revision that wrote this release. It shows whether the store is still the same one.</summary>
    private long _revision;

    /// <summary>The entries for all applications together.</summary>
    internal int Count
    {
        get
        {
            lock (_lock)
            {
                return _importing?.Values.Sum(static lists => lists.Count) ?? 0;
            }
        }
    }

    /// <summary>Lists of imports that name an application, or did so earlier. The caller checks each.</summary>
    /// <param name="state">The state without planned changes.</param>
    public IReadOnlyCollection<ConfigPath> Candidates(ConfigState state, string application)
    {
        lock (_lock)
        {
            var importing = At(state);
            if (!importing.TryGetValue(application, out var lists))
            {
                return [];
            }

            // A list is added again with each of its releases.
            var distinct = lists.Distinct().ToArray();
            importing[application] = [.. distinct];
            return distinct;
        }
    }

    /// <summary>An older state may find too many lists, but the caller checks each.</summary>
    private Dictionary<string, List<ConfigPath>> At(ConfigState state)
    {
        var (release, revision) = state.LastRelease();
        if (
            _importing is null
            || (_unread is not null && release < _release)
            || (_release > 0 && _revision <= state.Store.Revision && state.RevisionOf(_release) != _revision)
        )
        {
            _unread = new(state.ImportLists());
            (_importing, _release, _revision) = (new(StringComparer.Ordinal), release, revision);
        }

        // The state after an earlier release has the earlier lists, but the index advances to the last release.
        ConfigState[] states = state.After(0) is var newest && newest != state ? [state, newest] : [state];

        // The end of a rollout is no release, so its lists are indexed while they are staged.
        if (_unread is not null || _release < release)
        {
            states = [.. states, .. state.ActiveRollouts().Select(state.After)];
        }

        while (_unread?.TryPeek(out var list) == true)
        {
            Add(_importing, states, [list]);
            _unread.Dequeue();
        }

        _unread = null;
        while (_release < release)
        {
            // The progress is kept, so a call that has to give way leaves few lists that are added twice.
            var next = state.Release(_release + 1);
            var paths = (next?.Record.Items ?? []).Select(static item => item.ConfigPath);
            Add(_importing, states, paths.Where(static path => path.IsImports));
            (_release, _revision) = (_release + 1, next?.Revision ?? revision);
        }

        return _importing;
    }

    /// <summary>
    /// A list that no longer names an application stays. It is found and checked, which costs little.
    /// </summary>
    private static void Add(
        Dictionary<string, List<ConfigPath>> importing,
        ConfigState[] states,
        IEnumerable<ConfigPath> lists
    )
    {
        foreach (var list in lists)
        {
            PublishedHead? read = null;
            foreach (var state in states)
            {
                // Most lists are the same in both states, and a long one takes milliseconds to parse.
                if (state.Head(list) is not { Removed: false } head || head == read)
                {
                    continue;
                }

                read = head;
                foreach (var import in state.Imports(head))
                {
                    Add(CollectionsMarshal.GetValueRefOrAddDefault(importing, import.Application, out _) ??= [], list);
                }
            }
        }
    }

    /// <summary>
    /// Drops the repetitions before the entries get more room. They would otherwise grow with each release of a list,
    /// until the imported application has a release itself.
    /// </summary>
    private static void Add(List<ConfigPath> lists, ConfigPath list)
    {
        if (lists.Count == lists.Capacity && lists.Count > 0)
        {
            // A set would need more memory than the entries.
            var paths = CollectionsMarshal.AsSpan(lists);
            paths.Sort(ByScope);
            var kept = 1;
            foreach (var path in paths[1..])
            {
                if (!path.Equals(paths[kept - 1]))
                {
                    paths[kept++] = path;
                }
            }

            lists.RemoveRange(kept, lists.Count - kept);
            lists.EnsureCapacity(2 * kept);
        }

        lists.Add(list);
    }

    private static int ByScope(ConfigPath left, ConfigPath right) =>
        left.Application == right.Application
            ? string.CompareOrdinal(left.Environment, right.Environment)
            : string.CompareOrdinal(left.Application, right.Application);
}
