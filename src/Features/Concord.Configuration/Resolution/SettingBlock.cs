using System.Buffers.Binary;
using System.Text;
using Concord.Documents.Formats;
using Concord.Protocol.V1;

namespace Concord.Configuration.Resolution;

/// <summary>
/// Settings in byte order of their keys, with running totals. So the size of any slice is known without reading it.
/// Immutable.
/// </summary>
internal sealed class SettingBlock
{
    /// <summary>An escape of JSON makes a character five bytes longer, in the whole view and in its changes.</summary>
    private const int EscapeBytes = 10;

    private readonly SettingSize[] _totals;
    private readonly bool _isShared;
    private byte[]? _hashInput;

    /// <param name="isShared">Many views hash it, so it keeps its encoding.</param>
    public SettingBlock(ResolvedSetting[] settings, bool isShared = false)
    {
        (Settings, _isShared) = (settings, isShared);
        _totals = new SettingSize[settings.Length + 1];
        for (var i = 0; i < settings.Length; i++)
        {
            _totals[i + 1] = _totals[i] + SizeOf(settings[i]);
        }
    }

    /// <summary>The indexes of the settings that have a secret's mask, as written or through a reference.</summary>
    public int[] Masked =>
        field ??= [
            .. Enumerable
                .Range(0, Settings.Length)
                .Where(i => SecretMask.IsIn(Settings[i].Raw.Text) || SecretMask.IsIn(Settings[i].Value)),
        ];

    public ResolvedSetting[] Settings { get; }

    public SettingSize Size(int start, int end) => _totals[end] - _totals[start];

    /// <summary>The index of the first key in a slice that is not before this key.</summary>
    public int LowerBound(string key, int start, int end)
    {
        while (start < end)
        {
            var middle = (start + end) / 2;
            (start, end) =
                KeyText.ByteOrder.Compare(Settings[middle].Key, key) < 0 ? (middle + 1, end) : (start, middle);
        }

        return start;
    }

    /// <summary>The keys and values of a slice, as the version of a view hashes them.</summary>
    public ReadOnlySpan<byte> HashInput(int start, int end) =>
        _isShared
            ? (_hashInput ??= Encode(0, Settings.Length)).AsSpan(OffsetOf(start)..OffsetOf(end))
            : Encode(start, end);

    /// <summary>Writes a text after its length, so that different lists of texts never give the same bytes.</summary>
    /// <returns>The rest of the buffer.</returns>
    public static Span<byte> Write(string text, Span<byte> buffer)
    {
        var length = Encoding.UTF8.GetBytes(text, buffer[sizeof(int)..]);
        BinaryPrimitives.WriteInt32LittleEndian(buffer, length);
        return buffer[(sizeof(int) + length)..];
    }

    private int OffsetOf(int index) => checked((int)_totals[index].TextBytes + (2 * sizeof(int) * index));

    private byte[] Encode(int start, int end)
    {
        var bytes = new byte[OffsetOf(end) - OffsetOf(start)];
        var rest = bytes.AsSpan();
        foreach (var setting in Settings.AsSpan(start..end))
        {
            rest = Write(setting.Value, Write(setting.Key, rest));
        }

        return bytes;
    }

    private static SettingSize SizeOf(ResolvedSetting setting) =>
        new(
            KeyText.Bytes(setting.Key) + KeyText.Bytes(setting.Value),
            (ReferenceEquals(setting.Value, setting.Raw.Text) ? 0 : sizeof(char) * setting.Raw.Text.Length)
                + (EscapeBytes * (Escapes(setting.Key) + Escapes(setting.Value))),
            setting.IsNull ? 1 : 0
        );

    private static long Escapes(string text)
    {
        var count = 0;
        foreach (var one in text.AsSpan().ContainsAnyExceptInRange(' ', '~') ? text : "")
        {
            count += (char.IsControl(one) && one is not ('\n' or '\r' or '\t')) || char.IsSurrogate(one) ? 1 : 0;
        }

        return count;
    }
}

/// <param name="TextBytes">Keys and values in UTF-8.</param>
/// <param name="ExtraBytes">Escapes, and the references as written, which may be far longer than their values.</param>
internal readonly record struct SettingSize(long TextBytes, long ExtraBytes, int Nulls)
{
    public static SettingSize operator +(SettingSize a, SettingSize b) =>
        new(a.TextBytes + b.TextBytes, a.ExtraBytes + b.ExtraBytes, a.Nulls + b.Nulls);

    public static SettingSize operator -(SettingSize a, SettingSize b) =>
        new(a.TextBytes - b.TextBytes, a.ExtraBytes - b.ExtraBytes, a.Nulls - b.Nulls);
}
