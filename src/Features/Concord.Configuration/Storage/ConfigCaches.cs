using Concord.Configuration.Encryption;
using Concord.Documents.Model;

namespace Concord.Configuration.Storage;

/// <summary>The caches of one store, which all its users share.</summary>
public sealed class ConfigCaches
{
    /// <inheritdoc cref="ConfigLimits.HeadBytes"/>
    public long HeadBytes { get; init; } = ConfigLimits.HeadBytes;

    /// <inheritdoc cref="ConfigLimits.MergedBytes"/>
    public long MergedBytes { get; init; } = ConfigLimits.MergedBytes;

    public Keyring Keyring { get; init; } = Keyring.Empty;

    /// <summary>Lets a test act in the middle of a resolution or a search. It gets each value.</summary>
    internal Action<string>? ValueRead { get; set; }

    public DocumentCache Documents { get; } = new();

    public KeyHistory History { get; } = new();

    internal FactHistory Facts { get; } = new();

    public ImportIndex Imports { get; } = new();

    internal LargeReleases Releases { get; } = new();

    /// <summary>Each request of a review reads all open ones, and an apply may request a thousand.</summary>
    internal LastDecoded OpenReviews { get; } = new();

    internal ForeignIndexCache ForeignNames { get; } = new();
}
