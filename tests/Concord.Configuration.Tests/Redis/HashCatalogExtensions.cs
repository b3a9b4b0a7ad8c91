using Concord.Api.Redis;
using Concord.Mvcc;

namespace Concord.Tests.Redis;

internal static class HashCatalogExtensions
{
    /// <summary>The hash of a key, made if necessary. Null if there is none.</summary>
    public static EncodedHash? Find(this HashCatalog hashes, KeySpaceView view, ReadOnlySpan<byte> key)
    {
        Assert.True(hashes.TryFind(view, key, mayMake: true, out var hash));
        return hash;
    }
}
