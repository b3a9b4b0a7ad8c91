using System.Text;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Api.Etcd;

/// <summary>
/// A key that has become secret stays in clear text in the old revisions of its draft and its releases, until the store
/// is compacted. So only root gets the replaced values of a configuration that has secrets.
/// </summary>
internal static class OldDocuments
{
    private static readonly byte[] Drafts = Encoding.UTF8.GetBytes(ConfigurationRight.Drafts);
    private static readonly byte[] Contents = "/concord/config/contents/"u8.ToArray();
    private static readonly byte[] Secrets = "/concord/secrets/v1/values/"u8.ToArray();

    public static IReadOnlyList<KeyRange> Ranges { get; } = [KeyRange.Prefix(Drafts), KeyRange.Prefix(Contents)];

    public static bool HasAnySecrets(KeySpaceView view) => HasKeys(view, Secrets);

    /// <summary>True if the key holds a document of a configuration with secrets.</summary>
    public static bool IsProtected(KeySpaceView view, ReadOnlySpan<byte> key) =>
        key.StartsWith(Drafts)
            ? HasKeys(view, [.. Secrets, .. key[Drafts.Length..], (byte)'/'])
            : key.StartsWith(Contents)
                && HasKeys(view, [.. Secrets, .. key[Contents.Length..(key.LastIndexOf((byte)'/') + 1)]]);

    public static bool IsReplaced(KeySpaceView view, KeyVersion pair) =>
        view.Get(pair.KeySpan)?.ModRevision != pair.ModRevision;

    private static bool HasKeys(KeySpaceView view, byte[] prefix) =>
        view.Range(new(KeyRange.Prefix(prefix)) { Limit = 1 }, out var found) == StoreError.None
        && found!.Items.Count > 0;
}
