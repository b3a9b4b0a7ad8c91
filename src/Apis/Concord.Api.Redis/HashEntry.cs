using Concord.Configuration.Resolution;

namespace Concord.Api.Redis;

/// <summary>The hash of one key. Environments may have the same hash, but a share opens each to other users.</summary>
internal sealed class HashEntry(EncodedHash hash, ViewAccess access)
{
    private static long _lastNumber;

    public EncodedHash Hash => hash;

    /// <summary>The rights that a client needs.</summary>
    public ViewAccess Access => access;

    /// <inheritdoc cref="EncodedHash.Number"/>
    public long Number { get; } = Interlocked.Increment(ref _lastNumber);
}
