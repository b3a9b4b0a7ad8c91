using System.Text.Json;

namespace Concord.Configuration.Delivery;

/// <summary>The typed answers that pollers of a view have got last, and the patches from them. Thread-safe.</summary>
internal sealed class TypedVersions
{
    /// <summary>During a rollout, pollers have the stable version or the staged one.</summary>
    private const int VersionsMax = 2;

    /// <summary>No budget counts the answers. This is enough for about 20,000 usual settings.</summary>
    private const int BytesMax = 1 << 20;

    /// <summary>As deep as the writer of the answer allows.</summary>
    private static readonly JsonDocumentOptions Reading = new() { MaxDepth = 1000 };

    private readonly Lock _lock = new();
    private readonly Dictionary<string, WatchEvent> _patches = [];
    private readonly (string Version, ReadOnlyMemory<byte> Answer)[] _earlier;

    private TypedVersions((string, ReadOnlyMemory<byte>)[] earlier) => _earlier = earlier;

    /// <summary>Null while no client has asked for typed settings.</summary>
    public static TypedVersions? After(WatchEvent.Full last)
    {
        var earlier = last.Earlier?._earlier ?? [];
        if (last.TypedIfEncoded is { Length: <= BytesMax } answer)
        {
            var version = last.View.TypedVersion;
            earlier = [.. earlier.Where(one => one.Version != version).TakeLast(VersionsMax - 1), (version, answer)];
        }

        return earlier.Length == 0 ? null : new(earlier);
    }

    /// <summary>A patch from this version, or else <paramref name="present"/> itself.</summary>
    public WatchEvent From(string version, WatchEvent.Full present)
    {
        if (Array.Find(_earlier, one => one.Version == version) is not { Version: not null } known)
        {
            return present;
        }

        lock (_lock)
        {
            if (!_patches.TryGetValue(version, out var next))
            {
                using var before = JsonDocument.Parse(WatchEventText.JsonOf(known.Answer), Reading);
                using var after = JsonDocument.Parse(WatchEventText.JsonOf(present.Typed), Reading);
                var changes = TypedPatch.Between(SettingsOf(before), SettingsOf(after));
                _patches[version] = next = changes is null ? present : new WatchEvent.Patch(present.View, changes);
            }

            return next;
        }
    }

    private static JsonElement SettingsOf(JsonDocument answer) => answer.RootElement.GetProperty("settings");
}
