using Concord.Admission;
using Concord.Api.Redis;
using Concord.Mvcc;

namespace Concord.Tests.Redis;

internal static class HashCatalogExtensions
{
    /// <summary>The hash of a key, made if necessary. Null if there is none.</summary>
    public static EncodedHash? Find(this HashCatalog hashes, KeySpaceView view, ReadOnlySpan<byte> key) =>
        hashes.Get(view, key, WorkDeadline.None)?.Hash;
}
