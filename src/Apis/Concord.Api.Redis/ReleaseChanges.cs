using System.Text;
using Concord.Admission;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;

namespace Concord.Api.Redis;

/// <summary>The change of a key.</summary>
/// <param name="Exists">It has settings now.</param>
/// <param name="Access">The rights for the key before and after. Clients without them are not notified.</param>
internal sealed record KeyChange(bool Exists, ViewAccess Access);

/// <summary>
/// Computes on demand which keys a release has changed. A view is read as it was before and after that release, and
/// later releases are ignored. So nothing has to be remembered for the clients that listen. Together, the messages
/// about a key report each of its changes.
/// </summary>
/// <remarks>Used by one thread at a time.</remarks>
internal sealed class ReleaseChanges
{
    private readonly ConfigSnapshot _snapshot;
    private readonly ConfigChange _change;
    private readonly HashNames _names;
    private readonly Dictionary<ViewKey, KeyChange?> _byKey = [];

    /// <summary>Any number of environments may have the same defaults. Their rights differ.</summary>
    private readonly Dictionary<(string? Before, string After), (string? Old, string? Now)> _byFingerprints = [];

    public ReleaseChanges(ConfigChange change, RedisPort port) =>
        (_change, _snapshot, _names) = (change, port.Reader.At(port.View(), Deadline), port.Names);

    /// <summary>Includes the permit of each client in turn. Results so far stay valid when it ends the work.</summary>
    public WorkDeadline Deadline { get; } = new(CancellationToken.None);

    /// <summary>
    /// Every listed key that has changed. Other names of a key, such as <c>Orders</c>, are found by <see cref="Of"/>.
    /// </summary>
    public IReadOnlyList<(byte[] Key, KeyChange Change)> All => field ??= [.. Listed()];

    /// <summary>Applications that the release has touched, and those that may import from them.</summary>
    private HashSet<string> Applications =>
        field ??= [
            .. _change.Applications,
            .. Importers(_change.Release),
            .. _change.ReleaseBefore is { } earlier ? Importers(earlier) : [],
        ];

    /// <summary>Null if the key is as it was.</summary>
    public KeyChange? Of(ReadOnlySpan<byte> key)
    {
        // Most releases concern few of the keys that clients keep copies of.
        Deadline.Check();
        if (_names.Parse(key) is not { } name || !Applications.Contains(name.Application))
        {
            return null;
        }

        if (!_byKey.TryGetValue(name, out var change))
        {
            try
            {
                change = Compare(name);
            }
            catch (InvalidDataException)
            {
                // The stored data of this key cannot be read. Clients keep their copy, and are notified of all other
                // keys.
            }
            catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.SecretsUnavailable)
            {
                // The same holds at a member without the master key.
            }

            _byKey.Add(name, change);
        }

        return change;
    }

    private KeyChange? Compare(ViewKey key)
    {
        var before = _change.ReleaseBefore is { } earlier ? Select(key, earlier) : null;
        var after = Select(key, _change.Release);
        if (!_change.Touches(after) && (before is null || !_change.Touches(before)))
        {
            return null;
        }

        if (_change.IsDeletion)
        {
            // The earlier settings are unknown, so everything that may have changed counts as changed.
            return new(VersionOf(after) is not null, _change.AccessTo(after));
        }

        var fingerprints = (before?.Fingerprint, after.Fingerprint);
        if (!_byFingerprints.TryGetValue(fingerprints, out var versions))
        {
            versions = (VersionOf(before), VersionOf(after));
            _byFingerprints.Add(fingerprints, versions);
        }

        return versions.Old == versions.Now
            ? null
            : new(versions.Now is not null, after.Layers.Access.And(before?.Layers.Access));
    }

    /// <summary>Null if the key does not exist.</summary>
    private string? VersionOf(ViewSelection? selection) =>
        selection is null ? null : HashCatalog.ViewOf(_snapshot, selection)?.TextVersion;

    private ViewSelection Select(ViewKey key, long release) =>
        _snapshot.Select(new(new(key.Application, key.Environment, key.Names, key.Labels, release)));

    private IEnumerable<string> Importers(long release) =>
        _change.Applications.SelectMany(application => _snapshot.Importers(application, release));

    private IEnumerable<(byte[], KeyChange)> Listed()
    {
        // Configurations that the release has removed are not published any more.
        var paths = Applications.SelectMany(one => _snapshot.Published(one, _change.Release)).Concat(_change.Paths);
        foreach (var name in _names.Of(_snapshot, paths))
        {
            var key = Encoding.UTF8.GetBytes(name);
            if (Of(key) is { } change)
            {
                yield return (key, change);
            }
        }
    }
}
