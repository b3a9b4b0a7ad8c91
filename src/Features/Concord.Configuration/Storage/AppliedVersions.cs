using System.Globalization;
using System.Text;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <summary>
/// The last version that is known to have matched its file. Later changes are drift.
/// <code>
/// /concord/config/applied/v1/APP/ENV/NAME[@labels]   a release
/// /concord/config/applied/v1/APP/schema.json         the time of a schema
/// /concord/config/applied/v1/APP/schema.json#hash    a hash of its text
/// </code>
/// </summary>
internal static class AppliedVersions
{
    /// <summary>0 if it was never applied.</summary>
    public static long Of(ConfigState state, string path) =>
        state.Store.Get(Key(path)) is { } item
        && long.TryParse(item.ValueSpan, CultureInfo.InvariantCulture, out var version)
            ? version
            : 0;

    public static PutOperation Put(string path, long version) =>
        new(Key(path), Encoding.UTF8.GetBytes(version.ToString(CultureInfo.InvariantCulture)));

    private static byte[] Key(string path) => Encoding.UTF8.GetBytes($"{ConfigKeys.Prefix}applied/v1/{path}");
}
