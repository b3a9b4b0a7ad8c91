using System.Text;
using Concord.Documents.Model;

namespace Concord.Documents.Formats;

/// <summary>
/// One setting of a .properties document: its parts and their positions in the text (UTF-16 offsets).
/// </summary>
/// <param name="Start">
/// The start of its first line. <paramref name="End"/> is after the line break of its last one.
/// </param>
/// <param name="ValueEnd">After the last character of the value, before the line break.</param>
internal readonly record struct PropertiesLine(
    IReadOnlyList<PropertiesSegment> Key,
    string Value,
    int Start,
    int KeyStart,
    int ValueStart,
    int ValueEnd,
    int End
);

/// <param name="IsIndex">Written <c>[0]</c>: an element of a list.</param>
internal readonly record struct PropertiesSegment(string Name, bool IsIndex);

/// <summary>
/// The lines of a .properties document, in Java's syntax: <c>#</c> and <c>!</c> comments, <c>=</c>, <c>:</c> or
/// white space between key and value, backslash escapes, continued lines. In a key an unescaped <c>.</c> or an escaped
/// <c>\:</c> separates parts and <c>[0]</c> is an index; <c>\.</c> is a dot inside a part.
/// </summary>
/// <param name="marksEscapedReferences">
/// If true, values have <c>$${</c> where the document writes <c>\${</c> or <c>\u0024{</c>
/// (<see cref="ReferenceText"/>).
/// </param>
internal ref struct PropertiesLines(string text, bool marksEscapedReferences = false)
{
    private const int IndexDigits = 9;

    private readonly string _text = text;
    private readonly bool _hasSpringKeys = SpringKeys.IsMarked(text);
    private int _at;

    public PropertiesLine Current { get; private set; }

    private readonly bool IsInKey =>
        _at < _text.Length && _text[_at] is not ('=' or ':' or ' ' or '\t' or '\f' or '\r' or '\n');

    public readonly PropertiesLines GetEnumerator() => this;

    public bool MoveNext()
    {
        while (_at < _text.Length)
        {
            var start = _at;
            SkipBlanks();
            if (_at == _text.Length)
            {
                return false;
            }

            if (_text[_at] is '\r' or '\n')
            {
                SkipLineBreak();
            }
            else if (Next("\\\n") || Next("\\\r"))
            {
                // A line that has only the continuation mark is empty. The next one can be a comment.
                _at++;
                SkipLineBreak();
            }
            else if (_text[_at] is '#' or '!')
            {
                SkipToLineEnd();
                SkipLineBreak();
            }
            else
            {
                ReadSetting(start);
                return true;
            }
        }

        return false;
    }

    private void ReadSetting(int start)
    {
        var keyStart = _at;
        var key = _hasSpringKeys ? ReadSpringKey() : ReadKey();
        SkipBlanksAndContinuations();
        if (_at < _text.Length && _text[_at] is '=' or ':')
        {
            _at++;
            SkipBlanksAndContinuations();
        }

        var valueStart = _at;
        var value = new StringBuilder();
        while (_at < _text.Length && _text[_at] is not ('\r' or '\n'))
        {
            var (isEscaped, length) = (_text[_at] == '\\', value.Length);
            ReadCharacter(value);
            if (isEscaped && marksEscapedReferences && value.Length > length && value[^1] == '$' && Next("{"))
            {
                value.Append('$');
            }
        }

        var valueEnd = _at;
        SkipLineBreak();
        Current = new(key, value.ToString(), start, keyStart, valueStart, valueEnd, _at);
    }

    /// <summary>Java removes the escapes first, so they do not change how a key is split.</summary>
    private List<PropertiesSegment> ReadSpringKey()
    {
        var (start, key) = (_at, new StringBuilder());
        while (IsInKey)
        {
            ReadCharacter(key);
        }

        return key.Length > ConfigLimits.KeyCharacters
            ? throw Malformed($"A key has more than {ConfigLimits.KeyCharacters} characters.", "Shorten it.", start)
            :
            [
                .. SpringKeys
                    .WithBrackets(SpringKeys.Split(key.ToString()))
                    .Select(static one => new PropertiesSegment(one.Name, one.IsIndex)),
            ];
    }

    private List<PropertiesSegment> ReadKey()
    {
        var segments = new List<PropertiesSegment>();
        var part = new StringBuilder();
        var afterIndex = false;
        while (IsInKey)
        {
            if (_text[_at] == '.' || Next("\\:"))
            {
                // After an index a dot only separates, as in a[0].b
                if (part.Length > 0 || !afterIndex)
                {
                    segments.Add(new(part.ToString(), false));
                }

                (afterIndex, _at) = (false, _at + (_text[_at] == '.' ? 1 : 2));
                part.Clear();
            }
            else if (_text[_at] == '[' && TryReadIndex(out var index))
            {
                if (part.Length > 0)
                {
                    segments.Add(new(part.ToString(), false));
                    part.Clear();
                }

                segments.Add(new(index, true));
                afterIndex = true;
            }
            else
            {
                ReadCharacter(part);
            }
        }

        if (part.Length > 0 || !afterIndex)
        {
            segments.Add(new(part.ToString(), false));
        }

        return segments;
    }

    /// <summary>Reads <c>[12]</c>; anything else in brackets is text.</summary>
    private bool TryReadIndex(out string index)
    {
        // Only the next characters are searched. In a text of many brackets, a search to the end for each would take
        // long.
        var close = _text.AsSpan(_at + 1, Math.Min(IndexDigits + 1, _text.Length - _at - 1)).IndexOf(']');
        index = close > 0 ? _text.Substring(_at + 1, close) : "";
        if (index.Length == 0 || !index.All(char.IsAsciiDigit) || (index.Length > 1 && index[0] == '0'))
        {
            return false;
        }

        _at += close + 2;
        return true;
    }

    private void ReadCharacter(StringBuilder output)
    {
        var c = _text[_at++];
        if (c != '\\')
        {
            output.Append(c);
            return;
        }

        if (_at == _text.Length)
        {
            return;
        }

        c = _text[_at++];
        switch (c)
        {
            case '\r' or '\n':
                _at--;
                SkipLineBreak();
                SkipBlanks();
                break;
            case 'u':
                ReadUnicode(output);
                break;
            default:
                output.Append(
                    c switch
                    {
                        't' => '\t',
                        'n' => '\n',
                        'r' => '\r',
                        'f' => '\f',
                        _ => c,
                    }
                );
                break;
        }
    }

    private void ReadUnicode(StringBuilder output)
    {
        if (
            _at + 4 > _text.Length
            || !ushort.TryParse(
                _text.AsSpan(_at, 4),
                System.Globalization.NumberStyles.AllowHexSpecifier,
                null,
                out var unit
            )
        )
        {
            throw Malformed(
                "A \\u escape needs four hexadecimal digits.",
                "Write it as \\u00e4, or write the character itself.",
                _at - 2
            );
        }

        output.Append((char)unit);
        _at += 4;
    }

    private readonly bool Next(string expected) => _text.AsSpan(_at).StartsWith(expected, StringComparison.Ordinal);

    private void SkipBlanks()
    {
        while (_at < _text.Length && _text[_at] is ' ' or '\t' or '\f')
        {
            _at++;
        }
    }

    private void SkipBlanksAndContinuations()
    {
        SkipBlanks();
        while (Next("\\\n") || Next("\\\r"))
        {
            _at++;
            SkipLineBreak();
            SkipBlanks();
        }
    }

    private void SkipToLineEnd()
    {
        while (_at < _text.Length && _text[_at] is not ('\r' or '\n'))
        {
            _at++;
        }
    }

    private void SkipLineBreak()
    {
        if (Next("\r\n"))
        {
            _at += 2;
        }
        else if (_at < _text.Length && _text[_at] is '\r' or '\n')
        {
            _at++;
        }
    }

    private readonly ConfigException Malformed(string message, string remedy, int offset)
    {
        var (line, column) = TextPositions.OfChar(_text, offset);
        return DocumentTree.Malformed(message, remedy, line, column);
    }
}
