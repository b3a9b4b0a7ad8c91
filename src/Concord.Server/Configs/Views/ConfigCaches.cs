using Concord.Checks;
using Concord.Server.Configs.Model;

namespace Concord.Server.Configs.Views;

/// <summary>The caches of one store, which all its users share.</summary>
internal sealed class ConfigCaches
{
    /// <inheritdoc cref="ConfigLimits.HeadBytes"/>
    public long HeadBytes { get; init; } = ConfigLimits.HeadBytes;

    /// <inheritdoc cref="ConfigLimits.MergedBytes"/>
    public long MergedBytes { get; init; } = ConfigLimits.MergedBytes;

    public DocumentCache Documents { get; } = new();

    public KeyHistory History { get; } = new();

    public ImportIndex Imports { get; } = new();

    public FairPlaces Releasing { get; } = new(1);

    public FairPlaces Searching { get; } = new(1);
}
