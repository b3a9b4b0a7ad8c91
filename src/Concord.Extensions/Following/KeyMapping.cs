using Concord.Client.Subscriptions;
using Concord.Shared.Conventions;

namespace Concord.Extensions.Following;

/// <summary>Changes the keys of the server into the keys that the application sees.</summary>
internal sealed record KeyMapping(string? TrimKeyPrefix, string? KeyPrefix)
{
    /// <summary>One section per line. Empty for all. It is one text, so that equal mappings compare as equal.</summary>
    public string Sections { get; init; } = "";

    /// <summary>Takes only feature flags, and gives each the id by which Microsoft's library finds it.</summary>
    public bool IsForFlags { get; private init; }

    /// <summary>The library takes the children of this section, whether they have numbers or names.</summary>
    public static KeyMapping Flags { get; } = new(null, "feature_management:feature_flags") { IsForFlags = true };

    public Func<string, string?, string?>? MapValue { get; init; }

    /// <summary>
    /// Keys are taken in byte order, so that the same key always wins if two differ only in case. Null stays null, as
    /// in .NET's own providers: the binder then sets the default of the type. With an empty text, it would fail to read
    /// a number.
    /// </summary>
    public Dictionary<string, string?> Map(SettingsSnapshot snapshot)
    {
        var mapped = new Dictionary<string, string?>(snapshot.Settings.Count, StringComparer.OrdinalIgnoreCase);
        var flags = IsForFlags ? FlagDocuments.NamesIn(snapshot.Settings) : null;
        foreach (var (key, value) in snapshot.Settings.OrderBy(setting => setting.Key, StringComparer.Ordinal))
        {
            // A key that consists only of the trimmed prefix is left out. A key without a name stays, as in .NET's own
            // providers.
            if (
                (flags?.Contains(FlagDocuments.EntryOf(key)) ?? IsTaken(key))
                && Map(key) is var name
                && (name.Length > 0 || key.Length == 0)
            )
            {
                mapped[name] = ValueOf(key, snapshot.Nulls.Contains(key) ? null : value);
            }
        }

        foreach (var flag in flags ?? [])
        {
            mapped[Map($"{flag}:id")] = flag;
        }

        return mapped;
    }

    /// <summary>
    /// Finds the server's name for a key of the application. That is null if no release can set the key.
    /// </summary>
    public Func<string, string?> Reverse(params SettingsSnapshot?[] snapshots)
    {
        var (trimmed, added) = (
            TrimKeyPrefix?.TrimEnd(':'),
            KeyPrefix is { Length: > 0 } ? KeyPrefix.TrimEnd(':') + ":" : ""
        );
        var present = snapshots
            .SelectMany(static one => one?.Settings.Keys.OrderDescending(StringComparer.Ordinal).AsEnumerable() ?? [])
            .Where(IsTaken)
            .ToLookup(Map, StringComparer.OrdinalIgnoreCase);
        return key => present[key].FirstOrDefault() ?? Unset(key);

        string? Unset(string key) =>
            key.StartsWith(added, StringComparison.OrdinalIgnoreCase)
            && (trimmed is { Length: > 0 } ? $"{trimmed}:" : "") + key[added.Length..] is var name
            && IsTaken(name)
                ? name
                : null;
    }

    private bool IsTaken(string key)
    {
        if (Sections.Length == 0)
        {
            return true;
        }

        foreach (var section in Sections.AsSpan().EnumerateLines())
        {
            if (
                key.AsSpan().StartsWith(section, StringComparison.OrdinalIgnoreCase)
                && (key.Length == section.Length || key[section.Length] == ':')
            )
            {
                return true;
            }
        }

        return false;
    }

    private string? ValueOf(string key, string? value)
    {
        if (MapValue is null)
        {
            return value;
        }

        try
        {
            return MapValue(key, value);
        }
        catch (Exception error)
        {
            throw new InvalidOperationException(
                $"{nameof(ConcordConfigurationOptions.MapValue)} failed for the key '{key}': {error.Message}",
                error
            );
        }
    }

    private string Map(string key)
    {
        if (TrimKeyPrefix is { Length: > 0 } trim && key.StartsWith(trim, StringComparison.OrdinalIgnoreCase))
        {
            key = key[trim.Length..].TrimStart(':');
        }

        return KeyPrefix is { Length: > 0 } prefix && key.Length > 0 ? $"{prefix.TrimEnd(':')}:{key}" : key;
    }
}
