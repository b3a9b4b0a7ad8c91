using System.Text;

namespace Concord.WebConsole.Hosting;

/// <summary>
/// The HTML of a page, in parts of UTF-8. It is counted while it is written, because escapes and links can make a page
/// many times as large as what it shows.
/// </summary>
/// <param name="count">Gets the size of a new part. It throws if there is no room for it.</param>
internal sealed class PageText(Action<long> count) : TextWriter
{
    private const int PartCharacters = 8 * 1024;

    /// <summary>The first part is not counted, so a short page can report a lack of memory.</summary>
    private const int FreeParts = 1;

    private readonly List<byte[]> _parts = [];
    private readonly char[] _pending = new char[PartCharacters];

    /// <summary>It keeps the first half of a surrogate pair for the next part.</summary>
    private readonly Encoder _encoder = Encoding.UTF8.GetEncoder();
    private int _length;

    public override Encoding Encoding => Encoding.UTF8;

    /// <summary>Everything that was written before the last flush.</summary>
    public IReadOnlyList<byte[]> Parts => _parts;

    public override void Write(char value) => Write(new ReadOnlySpan<char>(in value));

    public override void Write(string? value) => Write(value.AsSpan());

    public override void Write(char[] buffer, int index, int count) => Write(buffer.AsSpan(index, count));

    public override void Write(ReadOnlySpan<char> buffer)
    {
        while (!buffer.IsEmpty)
        {
            if (_length == PartCharacters)
            {
                Flush();
            }

            var taken = Math.Min(buffer.Length, PartCharacters - _length);
            buffer[..taken].CopyTo(_pending.AsSpan(_length));
            _length += taken;
            buffer = buffer[taken..];
        }
    }

    public override Task FlushAsync()
    {
        Flush();
        return Task.CompletedTask;
    }

    public override void Flush()
    {
        var text = _pending.AsSpan(0, _length);
        var part = new byte[_encoder.GetByteCount(text, flush: false)];
        if (_parts.Count >= FreeParts)
        {
            count(part.Length);
        }

        _encoder.GetBytes(text, part, flush: false);
        _parts.Add(part);
        _length = 0;
    }
}
