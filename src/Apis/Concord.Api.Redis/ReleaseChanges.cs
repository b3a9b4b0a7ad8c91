using System.Text;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;

namespace Concord.Api.Redis;

/// <summary>The change of a key.</summary>
/// <param name="Exists">It has settings now.</param>
/// <param name="Sources">The configurations that it was made of before, and those that it is made of now. Clients that
/// may not read all of them are not notified.</param>
public sealed record KeyChange(bool Exists, IReadOnlySet<ConfigPath> Sources);

/// <summary>
/// Computes on demand which keys one or several releases have changed. A view is resolved as it was before and after
/// those releases, and later releases are ignored. So nothing has to be remembered for the clients that listen.
/// Together, the messages about a key report each of its changes.
/// </summary>
/// <remarks>Used by one thread.</remarks>
public sealed class ReleaseChanges
{
    private readonly HashNames _names;

    /// <summary>Null before the very first release, or if the earlier state is unknown.</summary>
    private readonly ConfigState? _before;
    private readonly ConfigState _after;
    private readonly long _first;
    private readonly long _last;
    private readonly HashSet<ConfigPath> _paths;
    private readonly HashSet<Scope> _scopes;

    /// <summary>
    /// Somebody has deleted what the configuration centre stores, with <c>etcdctl del</c> for example. The earlier keys
    /// are unknown, so everything that may have changed counts as changed.
    /// </summary>
    private readonly bool _isDeleted;

    /// <summary>Applications that the releases have touched, and those that may import from them.</summary>
    private readonly HashSet<string> _applications;
    private readonly Dictionary<string, KeyChange?> _known = new(StringComparer.Ordinal);

    /// <summary>
    /// The changes by the layers before and after. Any number of environments may have the same defaults.
    /// </summary>
    private readonly Dictionary<string, KeyChange?> _ofLayers = new(StringComparer.Ordinal);

    /// <summary>A lazy value would keep the failure of a client whose time is used up.</summary>
    private IReadOnlyList<(byte[] Key, KeyChange Change)>? _listed;

    /// <param name="state">A state that contains the releases, and maybe later ones.</param>
    /// <param name="heads">The heads that the releases have written.</param>
    public ReleaseChanges(ConfigState state, IReadOnlyList<KeyVersion> heads, HashNames names)
    {
        _names = names;
        _paths = [.. heads.Select(ConfigKeys.PathOfHead).OfType<ConfigPath>()];
        _scopes = [.. _paths.Select(static path => new Scope(path.Application, path.Environment))];
        _isDeleted = heads.Any(static head => head.IsTombstone);
        var releases = heads.Select(ReleaseOf).Where(static release => release > 0).DefaultIfEmpty().ToList();
        (_first, _last) = (releases.Min(), releases.Max());
        _before = _first > 1 && !_isDeleted ? state.After(_first - 1) : null;
        _after = state.After(_last);
        var own = _paths.Select(static path => path.Application).ToHashSet();
        _applications = [.. own, .. Importing(_after), .. Importing(_before)];

        // No time limit applies here, so the lists of imports are read only when a key is compared.
        IEnumerable<string> Importing(ConfigState? at) =>
            at is null ? [] : own.SelectMany(at.MayBeImporting).Select(static list => list.Application);
    }

    /// <summary>
    /// Every listed key that has changed. Other names of a key, such as <c>Orders</c>, are found by <see
    /// cref="Of(ReadOnlySpan{byte})"/>.
    /// </summary>
    public IReadOnlyList<(byte[] Key, KeyChange Change)> All => _listed ??= [.. Listed()];

    /// <summary>Null if the key is as it was.</summary>
    public KeyChange? Of(ReadOnlySpan<byte> key) => _names.Parse(key) is { } name ? Of(name) : null;

    /// <summary>0 if the value is not a valid head: users who may write all keys can write anything there.</summary>
    private static long ReleaseOf(KeyVersion head) =>
        !head.IsTombstone && Records.DecodeHead(head.ValueSpan) is { } record ? record.Release : 0;

    private KeyChange? Of(ViewKey key)
    {
        if (!_known.TryGetValue(key.Text, out var change))
        {
            LongWork.Step();
            try
            {
                change = Compare(key);
            }
            catch (InvalidDataException)
            {
                // The stored data of this key cannot be read. Clients keep their copy, and are notified of all other
                // keys.
            }

            _known.Add(key.Text, change);
        }

        return change;
    }

    private KeyChange? Compare(ViewKey key)
    {
        if (!_applications.Contains(key.Application))
        {
            // Most releases concern few of the keys that clients keep copies of.
            return null;
        }

        var older = _before is null ? null : ViewLayers.Of(_before, At(key, _first - 1));
        var newer = ViewLayers.Of(_after, At(key, _last));
        if (!newer.Scopes.Overlaps(_scopes) && older?.Scopes.Overlaps(_scopes) != true)
        {
            return null;
        }

        if (_isDeleted)
        {
            var own = _paths.Where(path => newer.Scopes.Contains(new(path.Application, path.Environment)));
            return new(
                HashCatalog.HasOwn(key, newer) && HashCatalog.Exists(ResolvedView.Of(_after, At(key, _last))),
                own.Concat(newer.Layers.Select(static layer => layer.Head.Path)).ToHashSet()
            );
        }

        // Clients may name any number of configurations that do not exist. Each would resolve the imports again.
        if (!HashCatalog.HasOwn(key, newer) && (older is null || !HashCatalog.HasOwn(key, older)))
        {
            return null;
        }

        var text = $"{(older is null ? "" : HashCatalog.TextOf(key, older))}>{HashCatalog.TextOf(key, newer)}";
        if (!_ofLayers.TryGetValue(text, out var change))
        {
            change = Resolve(key);
            _ofLayers.Add(text, change);
        }

        return change;
    }

    private KeyChange? Resolve(ViewKey key)
    {
        var before = _before is null ? null : ResolvedView.Of(_before, At(key, _first - 1));
        var after = ResolvedView.Of(_after, At(key, _last));
        var (existed, exists) = (before is not null && HashCatalog.Exists(before), HashCatalog.Exists(after));
        return existed == exists && (!exists || before!.TextVersion == after.TextVersion)
            ? null
            : new(
                exists,
                (before?.Layers.Layers ?? [])
                    .Concat(after.Layers.Layers)
                    .Select(static layer => layer.Head.Path)
                    .ToHashSet()
            );
    }

    private static ViewKey At(ViewKey key, long release) =>
        new(key.Application, key.Environment, key.Names, key.Labels, release);

    private IEnumerable<(byte[], KeyChange)> Listed()
    {
        // Keys that were removed are not listed any more.
        var names = _applications
            .SelectMany(application => _names.Of(_after, application))
            .Concat(_paths.SelectMany(path => _names.Of(_after, path)));
        foreach (var name in names.Distinct().Order(StringComparer.Ordinal))
        {
            var key = Encoding.UTF8.GetBytes(name);
            if (Of(key) is { } change)
            {
                yield return (key, change);
            }
        }
    }
}
