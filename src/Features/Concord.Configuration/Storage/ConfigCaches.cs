using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>The caches of one store, which all its users share.</summary>
public sealed class ConfigCaches
{
    /// <inheritdoc cref="ConfigLimits.HeadBytes"/>
    public long HeadBytes { get; init; } = ConfigLimits.HeadBytes;

    /// <inheritdoc cref="ConfigLimits.MergedBytes"/>
    public long MergedBytes { get; init; } = ConfigLimits.MergedBytes;

    /// <summary>Cached views contain its results, so it must be set before the first read.</summary>
    public IValueRevealer Revealer { get; set; } = new PlainValues();

    public DocumentCache Documents { get; } = new();

    public KeyHistory History { get; } = new();

    public ImportIndex Imports { get; } = new();
}
