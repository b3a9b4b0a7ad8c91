using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Delivery;

public static class FlagReads
{
    /// <summary>The published flags. An environment that has none gives an empty set.</summary>
    /// <param name="forService">Secrets in flags are delivered. Other secrets of the view need no right.</param>
    public static async Task<FlagSet> GetFlagsAsync(
        this ConfigReader reader,
        ViewKey key,
        bool forService,
        CancellationToken cancellation
    )
    {
        try
        {
            var flags = FlagSet.Of(await reader.GetAsync(new(key), SecretAccess.Mask, cancellation));
            return forService && flags.HasSecrets ? FlagSet.Of(await reader.GetAsync(new(key), cancellation)) : flags;
        }
        catch (ConfigException e) when (e.Error.Code == ConfigErrorCode.UnknownConfiguration)
        {
            return FlagSet.Empty;
        }
    }
}
