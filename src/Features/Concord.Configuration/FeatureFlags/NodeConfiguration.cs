using Concord.Documents.Formats;
using Microsoft.Extensions.Configuration;

namespace Concord.Configuration.FeatureFlags;

/// <summary>
/// Gives a tree to Microsoft's library. The in-memory provider would scan all keys for each of thousands of users.
/// </summary>
internal sealed class NodeConfiguration(ConfigNode root) : ConfigurationProvider
{
    public static IConfiguration Of(ConfigNode? root) =>
        new ConfigurationRoot([new NodeConfiguration(root ?? new(""))]);

    public override bool TryGet(string key, out string? value)
    {
        value = root.At(key)?.Value is { IsNull: false } found ? found.Text : null;
        return value is not null;
    }

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        (parentPath is null ? root : root.At(parentPath)).Elements().Select(static child => child.Name);
}
