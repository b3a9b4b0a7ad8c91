using System.Text;
using Concord.Routing;

namespace Concord.Tests.Routing;

public sealed class DocumentBytesTests
{
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public void Unicode_is_detected_with_and_without_a_byte_order_mark(string name)
    {
        var encoding = Encoding.GetEncoding(name);
        foreach (var format in (string[])["json", "yaml", "properties", "toml", "xml", "text", "ini", "env"])
        {
            var text = format == "xml" ? "<?xml version=\"1.0\" encoding=\"utf-8\"?><a>Zürich</a>" : "a=Zürich";
            Assert.Equal(text, DocumentBytes.Decode(encoding.GetBytes(text), format));
            Assert.Equal(text, DocumentBytes.Decode([.. encoding.GetPreamble(), .. encoding.GetBytes(text)], format));
            Assert.Equal(
                text,
                DocumentBytes.Decode([.. encoding.GetPreamble(), .. encoding.GetBytes(text)], format, "windows-1252")
            );
        }
    }

    [Theory]
    [InlineData("ISO-8859-1", "Zürich")]
    [InlineData("windows-1252", "5 €")]
    [InlineData("Shift_JIS", "設定")]
    [InlineData("utf-16", "Zürich")]
    public void Xml_declares_its_encoding_and_becomes_utf8(string name, string value)
    {
        var declared = $"<?xml version='1.0' encoding='{name}'?><a>{value}</a>";
        var encoding = CodePagesEncodingProvider.Instance.GetEncoding(name) ?? Encoding.GetEncoding(name);
        var expected = $"<?xml version='1.0' encoding='utf-8'?><a>{value}</a>";
        Assert.Equal(expected, DocumentBytes.Decode(encoding.GetBytes(declared), "xml"));

        // An editor saved it as UTF-8, and nobody changed the declaration.
        Assert.Equal(expected, DocumentBytes.Decode(Encoding.UTF8.GetBytes(declared), "xml"));
    }

    [Theory]
    [InlineData("GB2312", "系统")]
    [InlineData("GBK", "目录")]
    [InlineData("EUC-KR", "치")]
    public void Xml_that_is_valid_utf8_by_chance_is_not_guessed(string name, string value)
    {
        var encoding = CodePagesEncodingProvider.Instance.GetEncoding(name)!;
        var bytes = encoding.GetBytes($"<?xml version='1.0' encoding='{name}'?>\n<a>{value}</a>");

        var fault = Assert.Throws<DocumentEncodingException>(() => DocumentBytes.Decode(bytes, "xml"));

        Assert.Equal((2, 4), (fault.Line, fault.Column));
        Assert.EndsWith($"<a>{value}</a>", DocumentBytes.Decode(bytes, "xml", fault.Example), StringComparison.Ordinal);
    }

    [Fact]
    public void An_encoding_that_the_runtime_has_disabled_is_refused() =>
        Assert.Throws<DocumentEncodingException>(() => DocumentBytes.Decode("a"u8, "ini", "utf-7"));

    [Fact]
    public void Properties_are_latin_1_by_javas_custom_and_others_are_not_guessed()
    {
        var bytes = Encoding.Latin1.GetBytes("a=1\ntitle=Café\n");
        Assert.Equal("a=1\ntitle=Café\n", DocumentBytes.Decode(bytes, "properties"));
        Assert.Equal("a=1\ntitle=Café\n", DocumentBytes.Decode(bytes, "ini", "windows-1252"));
        var fault = Assert.Throws<DocumentEncodingException>(() => DocumentBytes.Decode(bytes, "ini"));
        Assert.Equal((2, 10), (fault.Line, fault.Column));

        // A euro sign of Windows is a control character in ISO 8859-1.
        Assert.Throws<DocumentEncodingException>(() => DocumentBytes.Decode([.. "a="u8, 0x80], "properties"));
        Assert.Throws<DocumentEncodingException>(() => DocumentBytes.Decode("a"u8, "ini", "klingon"));
    }
}
