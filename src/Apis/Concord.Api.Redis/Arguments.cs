using System.Globalization;
using System.Text;
using Concord.Resp;

namespace Concord.Api.Redis;

/// <summary>
/// A command as it was received, or as it was queued until the end of its transaction. The first argument is its name.
/// It is valid until the connection reads its next command.
/// </summary>
internal readonly struct Arguments
{
    private readonly CommandReader? _reader;
    private readonly byte[][] _kept;

    public Arguments(CommandReader reader) => (_reader, _kept) = (reader, []);

    public Arguments(byte[][] kept) => _kept = kept;

    public int Count => _reader?.Count ?? _kept.Length;

    public ReadOnlySpan<byte> this[int index] => _reader is null ? _kept[index] : _reader[index];

    public string Text(int index) => Encoding.UTF8.GetString(this[index]);

    public HashSet<string> Texts(int from)
    {
        var texts = new HashSet<string>();
        for (var i = from; i < Count; i++)
        {
            texts.Add(Text(i));
        }

        return texts;
    }

    /// <summary>Whether an argument is this word, ignoring case.</summary>
    public bool Is(int index, string word) => Ascii.EqualsIgnoreCase(this[index], word);

    public bool TryNumber(int index, out long number) =>
        long.TryParse(this[index], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);

    public byte[][] Keep()
    {
        var kept = new byte[Count][];
        for (var i = 0; i < kept.Length; i++)
        {
            kept[i] = this[i].ToArray();
        }

        return kept;
    }
}
