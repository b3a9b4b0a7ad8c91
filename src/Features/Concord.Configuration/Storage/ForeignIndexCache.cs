using Concord.Documents.Foreign;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>The published foreign names. They are read again when one of their lists changes. Thread-safe.</summary>
internal sealed class ForeignIndexCache
{
    private readonly Lock _lock = new();
    private volatile Entry? _newest;

    /// <summary>Reads the lists of any state, also of a planned one.</summary>
    public static ForeignIndex Read(ConfigState state)
    {
        var heads = ForeignSystems.All.SelectMany(system => state.Heads(NameList.Application, system)).ToList();
        return new(heads.Where(static head => !head.Removed && NameList.IsList(head.Path)).SelectMany(NamesIn))
        {
            Revision = heads.Select(static head => head.Revision).DefaultIfEmpty().Max(),
        };

        List<ForeignDocument> NamesIn(PublishedHead head)
        {
            try
            {
                return NameList
                    .Parse(head.Path, state.Tree(head))
                    .ConvertAll(name =>
                        name with
                        {
                            Parts = [.. name.Parts.Select(part => part with { Path = state.Spelled(part.Path) })],
                        }
                    );
            }
            catch (ConfigException)
            {
                // No release accepts such a list. One that root has written by hand must not hide the others.
                return [];
            }
        }
    }

    /// <param name="state">What is published for everybody.</param>
    public ForeignIndex At(ConfigState state)
    {
        if (Current() is { } known)
        {
            return known;
        }

        lock (_lock)
        {
            return Current() ?? (_newest = new(StampOf(state.Store), state.Store.Revision, Read(state))).Index;
        }

        ForeignIndex? Current()
        {
            var (entry, revision) = (_newest, state.Store.Revision);
            if (entry is not null && entry.VerifiedAt != revision && StampOf(state.Store) == entry.Stamp)
            {
                _newest = entry = entry with { VerifiedAt = revision };
            }

            return entry?.VerifiedAt == revision ? entry.Index : null;
        }
    }

    /// <summary>A write raises the revision. Without one, the keys can only become fewer.</summary>
    private static (long Keys, long Revision) StampOf(KeySpaceView view)
    {
        var heads = ConfigState.Read(view, new(ConfigKeys.Heads(NameList.Application))).Items;
        return (heads.Count, heads.Select(static head => head.ModRevision).DefaultIfEmpty().Max());
    }

    private sealed record Entry((long Keys, long Revision) Stamp, long VerifiedAt, ForeignIndex Index);
}
