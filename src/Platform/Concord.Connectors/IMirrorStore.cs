namespace Concord.Connectors;

/// <summary>A place in another store that services read their settings from.</summary>
public interface IMirrorStore : IAsyncDisposable
{
    /// <summary>The limit for the next reads. It is <see cref="ReadLimit.Full"/> at first.</summary>
    ReadLimit Limit { get; set; }

    /// <summary>
    /// Reads the settings as services do, with no more permissions than they need. Empty if nothing is there.
    /// </summary>
    /// <returns>Names and texts. A whole document has the empty name.</returns>
    /// <exception cref="MirrorException">The store cannot be used.</exception>
    Task<IReadOnlyDictionary<string, string>> ReadValuesAsync(CancellationToken cancellation);

    /// <summary>Reads the settings and their release before a mirror writes. Null if there are none.</summary>
    /// <exception cref="MirrorException">The store is unusable, could lose settings, or has engine data.</exception>
    Task<MirroredSettings?> ReadAsync(CancellationToken cancellation);

    /// <summary>Replaces the settings that <see cref="ReadAsync"/> has found last, all in one step.</summary>
    /// <returns>False if it has changed since; then nothing was written.</returns>
    /// <exception cref="MirrorException">The store cannot be used.</exception>
    Task<bool> TryReplaceAsync(MirroredSettings settings, CancellationToken cancellation);

    /// <summary>Frees the memory of the last read. A replacement needs a new read afterwards.</summary>
    ValueTask ForgetAsync();
}
