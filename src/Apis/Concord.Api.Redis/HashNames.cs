using System.Text;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Settings;

namespace Concord.Api.Redis;

/// <summary>
/// Maps keys to views. <c>orders/prod</c> is the application <c>orders</c> in <c>prod</c>. <c>orders</c> is the same
/// application in the environment of <c>--redis-environment</c>. <c>orders/prod/limits</c> is its configuration
/// <c>limits</c>.
/// </summary>
internal sealed class HashNames(ServerOptions options)
{
    private const char Separator = '/';

    /// <summary>
    /// The length of the longest names with their separators. A longer text is not the name of a key.
    /// </summary>
    public const int BytesMax =
        ConfigLimits.ApplicationCharacters + ConfigLimits.EnvironmentCharacters + ConfigLimits.NameCharacters + 2;

    /// <summary>Null if the key cannot be the name of a view.</summary>
    public ViewKey? Parse(ReadOnlySpan<byte> key)
    {
        if (key.Length is 0 or > BytesMax)
        {
            return null;
        }

        var parts = Encoding.UTF8.GetString(key).Split(Separator);
        if (parts.Length > 3 || parts.Any(static part => part.Length == 0))
        {
            return null;
        }

        try
        {
            return ViewKey.From(
                parts[0],
                parts.Length > 1 ? parts[1] : options.RedisEnvironment,
                parts.Length > 2 ? [parts[2]] : [],
                [],
                "key"
            );
        }
        catch (ConfigException)
        {
            // It has characters that are not allowed in names here.
            return null;
        }
    }

    /// <summary>
    /// The keys under which these configurations are listed. Clients can read more keys, because the defaults of an
    /// application serve any environment.
    /// </summary>
    public SortedSet<string> Of(ConfigSnapshot snapshot, IEnumerable<ConfigPath> paths) =>
        new(paths.SelectMany(path => Of(snapshot, path)), StringComparer.Ordinal);

    private IEnumerable<string> Of(ConfigSnapshot snapshot, ConfigPath path)
    {
        if (path.IsImports || path.IsOverlay)
        {
            yield break;
        }

        if (path.Name != ConfigNames.DefaultName)
        {
            yield return $"{path.Application}{Separator}{path.Environment}{Separator}{path.Name}";
            yield break;
        }

        var isOwn = path.Environment == snapshot.Spelled(path.Application, options.RedisEnvironment);
        if (isOwn || path.Environment == ConfigNames.DefaultEnvironment)
        {
            yield return path.Application;
        }

        if (!isOwn)
        {
            yield return $"{path.Application}{Separator}{path.Environment}";
        }
    }
}
