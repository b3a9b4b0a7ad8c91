using Concord.Documents.Formats;
using Concord.Protocol.V1;
using Google.Protobuf;

namespace Concord.Configuration.Model;

internal enum KeyUse
{
    Unknown,
    Unread,
    Live,
    AtStart,
}

/// <summary>Looks keys up in what an instance has reported. Immutable.</summary>
internal sealed class ReadKeys
{
    private readonly KeyUsage _usage;
    private readonly HashSet<string> _live;
    private readonly HashSet<string> _atStart;

    /// <param name="encoded">A <see cref="KeyUsage"/>. Null if the instance has reported none.</param>
    public ReadKeys(ByteString? encoded)
    {
        _usage = encoded is null ? new() { Partial = true } : KeyUsage.Parser.ParseFrom(encoded);
        (_live, _atStart) = (new(_usage.Live, KeyText.Identity), new(_usage.AtStart, KeyText.Identity));
    }

    public IReadOnlyList<string> Missing => _usage.Missing;

    public KeyUse Of(string key) =>
        _atStart.Contains(key) ? KeyUse.AtStart
        : _live.Contains(key) ? KeyUse.Live
        : _usage.Partial ? KeyUse.Unknown
        : KeyUse.Unread;

    /// <summary>Nobody can have read a new item of a list, so it counts like the first one.</summary>
    public bool NeedsRestart(string key) =>
        _atStart.Contains(key)
        || (
            !_live.Contains(key)
            && _atStart.Contains(
                string.Join(
                    KeyText.Separator,
                    key.Split(KeyText.Separator).Select(static name => uint.TryParse(name, out _) ? "0" : name)
                )
            )
        );
}
