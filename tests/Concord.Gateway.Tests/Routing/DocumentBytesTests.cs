using System.Text;
using Concord.Shared.Text;

namespace Concord.Tests.Routing;

public sealed class DocumentBytesTests
{
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public void A_byte_order_mark_decides_and_invalid_bytes_after_it_are_refused(string name)
    {
        byte[] bytes = [.. Named(name).Preamble, .. Named(name).GetBytes("a=Zürich")];

        Assert.Equal("a=Zürich", DocumentBytes.Decode(bytes, "ini"));
        Assert.Equal("a=Zürich", DocumentBytes.Decode(bytes, "ini", "windows-1252"));
        Refused([.. bytes, 0xD8, 0xD8, 0xD8, 0xD8], "ini");
    }

    [Theory]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public void Wide_letters_without_a_mark_need_the_name_of_their_encoding(string name)
    {
        var bytes = Named(name).GetBytes("a=Bern");

        Refused(bytes, "text");
        Refused(bytes, "text", "windows-1252");
        Assert.Equal("a=Bern", DocumentBytes.Decode(bytes, "text", name));
    }

    [Theory]
    [InlineData("ISO-8859-1", "Zürich")]
    [InlineData("ISO-8859-1", "Bern")]
    [InlineData("windows-1252", "5 €")]
    [InlineData("Shift_JIS", "設定")]
    public void Xml_declares_its_encoding_and_becomes_utf8(string name, string value) =>
        Assert.Equal(Xml("utf-8", value), DocumentBytes.Decode(Named(name).GetBytes(Xml(name, value)), "xml"));

    [Theory]
    [InlineData("ISO-8859-1", "utf-8", "Zürich")]
    [InlineData("utf-16", "utf-8", "Bern")]
    [InlineData("utf-16", "utf-8", "Basel")]
    [InlineData("GBK", "utf-8", "日志")]
    [InlineData("GBK", "GBK", "目录")]
    public void Xml_with_two_readings_needs_the_name_of_its_encoding(string declared, string actual, string value)
    {
        var bytes = Named(actual).GetBytes(Xml(declared, value));

        Refused(bytes, "xml");
        Assert.Equal(Xml("utf-8", value), DocumentBytes.Decode(bytes, "xml", actual));
    }

    [Theory]
    [InlineData("utf-7")]
    [InlineData("klingon")]
    public void An_unknown_or_disabled_encoding_is_refused(string name) => Refused([.. "a"u8], "ini", name);

    [Theory]
    [InlineData("properties")]
    [InlineData("xml")]
    public void Other_bytes_are_refused_with_their_place(string format)
    {
        var bytes = Encoding.Latin1.GetBytes("a=1\ntitle=Café\n");

        var fault = Refused(bytes, format);

        Assert.Equal((2, 10), (fault.Line, fault.Column));
        Assert.Equal("a=1\ntitle=Café\n", DocumentBytes.Decode(bytes, format, "iso-8859-1"));
    }

    private static Encoding Named(string name) =>
        CodePagesEncodingProvider.Instance.GetEncoding(name) ?? Encoding.GetEncoding(name);

    private static string Xml(string encoding, string value) =>
        $"<?xml version='1.0' encoding='{encoding}'?><a>{value}</a>";

    private static DocumentEncodingException Refused(byte[] bytes, string format, string? declared = null) =>
        Assert.Throws<DocumentEncodingException>(() => DocumentBytes.Decode(bytes, format, declared));
}
