using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Memory;

namespace Concord.Extensions.Following;

internal sealed class ConcordConfigurationSource(FollowerSettings settings) : IConfigurationSource
{
    public FollowerSettings Settings => settings;

    public IConfigurationProvider Build(IConfigurationBuilder builder)
    {
        if (settings.Enabled && !SettingsResolver.IsDisabled())
        {
            return builder is IConfigurationRoot root
                ? new ConcordConfigurationProvider(settings, root)
                : new ConcordConfigurationProvider(settings, copies: CopiesOfEarlier(builder));
        }

        ExtensionsLog.Disabled(
            FollowerPool.Log.CreateLogger("Concord.Configuration"),
            settings.Enabled
                ? ConcordConfigurationOptions.DisabledVariable
                : $"{SettingsResolver.Section}:{nameof(ConcordConfigurationOptions.Enabled)}"
        );
        return new ConcordConfigurationProvider(null);
    }

    /// <summary>
    /// A published list must hide the elements that earlier sources have in the same list. But a plain builder does not
    /// expose its providers. So the sources are built once more, if that has no side effects.
    /// </summary>
    private List<IConfigurationProvider> CopiesOfEarlier(IConfigurationBuilder builder) =>
        builder
            .Sources.TakeWhile(source => source != this)
            .Where(static source => source is FileConfigurationSource or MemoryConfigurationSource)
            .Select(source => source.Build(builder))
            .ToList();
}
