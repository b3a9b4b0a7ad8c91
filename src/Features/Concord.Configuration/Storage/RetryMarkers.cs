using System.Text;
using Concord.Configuration.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Storage;

/// <summary>
/// A retry writes the empty key <c>/concord/config/heads/APP/ENV/~retry</c>, and its revision is the number of the
/// retry. It lies among the heads, so caches and the feed notice it.
/// </summary>
internal static class RetryMarkers
{
    private static ReadOnlySpan<byte> Name => "/~retry"u8;

    public static byte[] Key(Scope scope) =>
        [.. Encoding.UTF8.GetBytes($"{ConfigurationRight.Published}{scope.Application}/{scope.Environment}"), .. Name];

    public static bool IsMarker(KeyVersion head) => head.KeySpan.EndsWith(Name);

    /// <summary>0 if none of the scopes has had a retry.</summary>
    public static long Newest(ConfigState state, IEnumerable<Scope> scopes) =>
        scopes.Max(scope => state.Store.Get(Key(scope))?.ModRevision) ?? 0;
}
