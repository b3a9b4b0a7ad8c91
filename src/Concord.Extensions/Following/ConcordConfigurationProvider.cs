using Concord.Extensions.Live;
using Microsoft.Extensions.Configuration;

namespace Concord.Extensions.Following;

/// <summary>Gives the settings of a follower to the configuration system. It has no data of its own.</summary>
/// <param name="settings">Null if the source is switched off. Then it stays empty.</param>
/// <param name="root">The configuration that the provider belongs to, if it exists already.</param>
/// <param name="copies">Without a root: providers of earlier sources, which this one loads and disposes.</param>
internal sealed class ConcordConfigurationProvider(
    FollowerSettings? settings,
    IConfigurationRoot? root = null,
    IReadOnlyList<IConfigurationProvider>? copies = null
) : ConfigurationProvider, IDisposable
{
    private readonly Lock _gate = new();
    private ConfigFollower? _follower;
    private bool _disposed;

    public ConfigFollower? Follower => Volatile.Read(ref _follower);

    public override void Load()
    {
        if (settings is null)
        {
            return;
        }

        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            foreach (var copy in copies ?? [])
            {
                copy.Load();
            }

            // It is called again if somebody reloads the whole configuration. The settings are always up to date, so
            // there is nothing to do.
            if (_follower is not null)
            {
                return;
            }

            var follower = FollowerPool.Acquire(settings);
            try
            {
                follower.WaitUntilReady(settings);
            }
            catch
            {
                FollowerPool.Release(follower);
                throw;
            }

            follower.Usage.NoteLoaded();
            follower.Reloading += Reload;
            Volatile.Write(ref _follower, follower);
            ExposeFlags();
        }
    }

    public override bool TryGet(string key, out string? value)
    {
        value = null;
        if (Follower is not { } follower)
        {
            return false;
        }

        ReadScope.NoteKey(follower, key);
        var data = ReadScope.DataOf(follower);
        // A key that a published list has removed is found with the value null, which hides the value of an earlier
        // source. If no earlier source has the key, it must not be found: otherwise the binder would overwrite the
        // default of a property.
        return follower.Keys.TryGet(data, key, out value) || (data.Lists.Replaces(key) && IsInEarlierSource(key));
    }

    private void Reload()
    {
        ExposeFlags();
        OnReload();
    }

    /// <summary>With CustomConfigurationMergingEnabled, Microsoft's library reads the base class's data.</summary>
    private void ExposeFlags()
    {
        if (Follower is { Settings.Mapping.IsForFlags: true } follower)
        {
            Data = follower.Data.Values.ToDictionary(StringComparer.OrdinalIgnoreCase);
        }
    }

    private bool IsInEarlierSource(string key)
    {
        foreach (var provider in root?.Providers ?? copies ?? [])
        {
            if (ReferenceEquals(provider, this))
            {
                return false;
            }

            if (provider.TryGet(key, out _))
            {
                return true;
            }
        }

        return false;
    }

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
    {
        if (Follower is not { } follower)
        {
            return earlierKeys;
        }

        ReadScope.NoteSection(follower, parentPath);
        var data = ReadScope.DataOf(follower);
        follower.Keys.NoteListed(parentPath);
        var children = new List<string>(data.Lists.Remaining(earlierKeys, parentPath));
        // Null means the root. An empty path means a section without a name, which comes from an empty key in a
        // document.
        var prefix = parentPath is null ? "" : parentPath + ConfigurationPath.KeyDelimiter;
        foreach (var key in data.Values.Keys)
        {
            if (key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
            {
                var end = key.IndexOf(':', prefix.Length);
                children.Add(end < 0 ? key[prefix.Length..] : key[prefix.Length..end]);
            }
        }

        children.Sort(ConfigurationKeyComparer.Instance.Compare);
        return children;
    }

    /// <summary>Values come from the server. A value that is set here would be lost with the next release.</summary>
    public override void Set(string key, string? value)
    {
        // The indexer of ConfigurationRoot sets a key in every provider. The other providers store it.
    }

    public override string ToString() =>
        settings is null ? "Concord (off)" : $"Concord ({settings.View} at {settings.EndpointNames})";

    public void Dispose()
    {
        lock (_gate)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
            foreach (var copy in copies?.OfType<IDisposable>() ?? [])
            {
                copy.Dispose();
            }

            if (_follower is null)
            {
                return;
            }

            _follower.Reloading -= Reload;
            FollowerPool.Release(_follower);
            // The settings can still be read: some programs read a configuration after it was disposed.
        }
    }
}
