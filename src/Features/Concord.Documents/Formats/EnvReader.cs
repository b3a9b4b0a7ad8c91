using System.Text;
using Concord.Documents.Model;

namespace Concord.Documents.Formats;

/// <summary>One setting of a .env file and its position in the text.</summary>
/// <param name="Start">The start of the key, or of the word <c>export</c> before it.</param>
/// <param name="ValueStart">
/// The start of the text after the equals sign. <paramref name="ValueEnd"/> is after the value with its quotes, before
/// a comment.
/// </param>
/// <param name="End">The end of the last line of the value, before its line break.</param>
internal readonly record struct EnvLine(string Key, int Start, int ValueStart, int ValueEnd, int End);

/// <summary>
/// A .env file: lines <c>KEY=VALUE</c>, also with <c>export</c> before them, so that a shell can read them. Two
/// underscores separate the parts of a key, as in .NET's environment variables. In single quotes everything is literal.
/// In double quotes there are escapes. Without quotes <c> #</c> begins a comment.
/// </summary>
internal ref struct EnvReader
{
    private readonly ReadOnlySpan<char> _text;
    private readonly DocumentTree _tree;
    private int _at;
    private CharPositions _positions;
    private int _valueEnd;
    private List<EnvLine>? _lines;

    private EnvReader(string text, DocumentTree tree)
    {
        _text = text;
        _tree = tree;
    }

    public static ConfigNode Read(string text, DocumentTree tree)
    {
        var reader = new EnvReader(text, tree);
        while (reader.SkipToSetting())
        {
            reader.ReadSetting();
        }

        return tree.Finish();
    }

    /// <summary>The positions of the settings.</summary>
    public static List<EnvLine> LinesOf(string text)
    {
        var lines = new List<EnvLine>();
        var reader = new EnvReader(text, new DocumentTree(keepsReferences: true, isNew: false)) { _lines = lines };
        while (reader.SkipToSetting())
        {
            reader.ReadSetting();
        }

        return lines;
    }

    private bool SkipToSetting()
    {
        while (_at < _text.Length)
        {
            if (_text[_at] == '#')
            {
                _at = LineEnd();
            }
            else if (!char.IsWhiteSpace(_text[_at]))
            {
                return true;
            }
            else
            {
                _at++;
            }
        }

        return false;
    }

    private void ReadSetting()
    {
        var start = _at;
        var line = _text[_at..LineEnd()];
        var equals = line.IndexOf('=');
        var key = line[..Math.Max(equals, 0)].Trim();
        if (key.StartsWith("export ", StringComparison.Ordinal) || key.StartsWith("export\t", StringComparison.Ordinal))
        {
            key = key[7..].Trim();
        }

        if (key.IsEmpty || key.ContainsAny(" \t\"'"))
        {
            throw Malformed("A line is not KEY=VALUE.", "Write KEY=VALUE, or begin a comment with '#'.", start);
        }

        var name = key.ToString().Replace("__", ":", StringComparison.Ordinal);
        _at += equals + 1;
        var valueStart = _at;
        var value = ReadValue();
        _lines?.Add(new(name, start, valueStart, _valueEnd, _at));
        var (number, column) = _positions.At(_text, start);
        _tree.SetValue(_tree.Descend(_tree.Root, name, number, column), value, ScalarKind.Text, number, column);
    }

    private string ReadValue()
    {
        var end = LineEnd();
        var rest = _text[_at..end];
        var blanks = rest.Length - rest.TrimStart().Length;
        if (rest.Length > blanks && rest[blanks] is '"' or '\'')
        {
            _at += blanks;
            return _text[_at] == '"' ? ReadEscaped() : ReadLiteral();
        }

        var from = _at;
        _at = end;
        for (var i = 0; i < rest.Length; i++)
        {
            if (rest[i] == '#' && i > 0 && char.IsWhiteSpace(rest[i - 1]))
            {
                rest = rest[..i];
            }
        }

        _valueEnd = from + rest.TrimEnd().Length;
        return rest.Trim().ToString();
    }

    private string ReadLiteral()
    {
        var start = _at++;
        var value = new StringBuilder();
        while (_text[_at..].IndexOf('\'') is >= 0 and var length)
        {
            value.Append(_text.Slice(_at, length));
            _at += length;
            if (!Skip(@"'\''") && !Skip("'\"'\"'"))
            {
                _valueEnd = ++_at;
                ExpectLineEnd();
                return _tree.KeepsReferences ? value.ToString() : ReferenceText.Escape(value.ToString());
            }

            // Tools that quote for a shell write an apostrophe in one of these two ways.
            value.Append('\'');
        }

        throw Unclosed(start);
    }

    private bool Skip(string expected)
    {
        var isNext = _text[_at..].StartsWith(expected, StringComparison.Ordinal);
        _at += isNext ? expected.Length : 0;
        return isNext;
    }

    private string ReadEscaped()
    {
        var start = _at++;
        var value = new StringBuilder();
        while (_at < _text.Length && _text[_at] != '"')
        {
            var c = _text[_at++];
            if (c != '\\' || _at == _text.Length)
            {
                value.Append(c);
                continue;
            }

            c = _text[_at++];
            value.Append(
                c switch
                {
                    'n' => "\n",
                    'r' => "\r",
                    't' => "\t",
                    '$' when !_tree.KeepsReferences && _at < _text.Length && _text[_at] == '{' => "$$",
                    '"' or '\\' or '$' or '`' => c.ToString(),
                    _ => $"\\{c}",
                }
            );
        }

        if (_at == _text.Length)
        {
            throw Unclosed(start);
        }

        _valueEnd = ++_at;
        ExpectLineEnd();
        return value.ToString();
    }

    private void ExpectLineEnd()
    {
        var rest = _text[_at..LineEnd()].Trim();
        if (!rest.IsEmpty && rest[0] != '#')
        {
            throw Malformed(
                "There is text after the closing quote.",
                "Put the whole value into the quotes; write \\\" for a quote in it.",
                _at
            );
        }

        _at = LineEnd();
    }

    private readonly int LineEnd()
    {
        var length = _text[_at..].IndexOfAny('\r', '\n');
        return length < 0 ? _text.Length : _at + length;
    }

    private readonly ConfigException Unclosed(int start) =>
        Malformed("A quote is not closed.", "Close it, or leave the quotes out.", start);

    private readonly ConfigException Malformed(string message, string remedy, int offset)
    {
        var (line, column) = TextPositions.OfChar(_text, offset);
        return DocumentTree.Malformed(message, remedy, line, column);
    }
}
