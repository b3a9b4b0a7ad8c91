using System.Text;
using System.Xml;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using CsCheck;
using Microsoft.Extensions.Configuration;

namespace Concord.Tests.Configs;

/// <summary>
/// .NET's own providers read the same random documents. Concord must accept the same documents, and have the same keys
/// and values.
/// </summary>
public sealed class FrameworkJudgeTests
{
    private static readonly Gen<string> Name = OneOf("a", "b", "C", "1", "");

    private static readonly Gen<string> Json = Gen.Recursive<string>(
        static (depth, self) =>
            depth > 3
                ? OneOf("1.50", "\"x\"", "null")
                : Gen.Frequency(
                    (3, OneOf("0", "\"\"", "\"a b\"", "null", "{}", "[]")),
                    (3, Gen.Select(Name, self).Array[0, 4].Select(ObjectOf)),
                    (2, self.Array[0, 3].Select(static items => $"[{string.Join(',', items)}]"))
                )
    );

    private static readonly Gen<string> Xml = Gen.Recursive<string>(
        static (depth, self) =>
            Gen.Select(
                OneOf("a", "b", "A"),
                OneOf("", "", "", " Name='x'", " name='Y'", " Name=''"),
                OneOf("", "", " k='1'", " c='2'"),
                OneOf("/", "", "text", " t ", "<![CDATA[<]]>"),
                depth > 2 ? Gen.Const(Array.Empty<string>()) : self.Array[0, 3],
                static (name, given, attribute, text, children) =>
                    children.Length == 0 && text == "/"
                        ? $"<{name}{given}{attribute}/>"
                        : $"<{name}{given}{attribute}>{(text == "/" ? "" : text)}{string.Concat(children)}</{name}>"
            )
    );

    private static readonly Gen<string> Ini = OneOf(
        "[a]",
        "[ b:c ]",
        "[]",
        "k=1",
        "k = \"x\"",
        "K=2",
        "a:k=3",
        "m=a\u2028b\u0085c\fd",
        "n='y' ; z",
        "=4",
        "; c",
        "# c",
        "/c",
        "",
        " o = p = q "
    )
        .Array[0, 7]
        .Select(static lines => string.Join('\n', lines));

    [Fact]
    public void Json_is_read_as_the_framework_reads_it() =>
        Gen.Select(Name, Json)
            .Array[0, 4]
            .Select(ObjectOf)
            .Sample(
                static text =>
                    Compare(ConfigFormat.Json, text, static (builder, stream) => builder.AddJsonStream(stream)),
                iter: 3_000
            );

    /// <summary>
    /// Two differences are intended and do not occur here. The framework turns an empty document into a setting without
    /// a name. It also accepts an attribute next to several elements of the same name, which gives a list with a value.
    /// </summary>
    [Fact]
    public void Xml_is_read_as_the_framework_reads_it() =>
        Xml.Array[1, 4]
            .Select(static children => $"<r>{string.Concat(children)}</r>")
            .Sample(
                static text =>
                    Compare(ConfigFormat.Xml, text, static (builder, stream) => builder.AddXmlStream(stream)),
                iter: 3_000
            );

    [Fact]
    public void Ini_is_read_as_the_framework_reads_it() =>
        Ini.Sample(
            static text => Compare(ConfigFormat.Ini, text, static (builder, stream) => builder.AddIniStream(stream)),
            iter: 3_000
        );

    private static void Compare(ConfigFormat format, string text, Action<IConfigurationBuilder, Stream> add)
    {
        var expected = Framework(text, add);
        SortedDictionary<string, string?>? read = null;
        try
        {
            read = new(KeyText.Identity);
            foreach (var (key, value) in FlatSettings.Of(new ConfigDocument(format, text).Parse("x", isNew: true)))
            {
                // Concord keeps the place of an empty XML element. The framework forgets it.
                if (!value.IsNull || expected?.ContainsKey(key) is true)
                {
                    read.Add(key, value.IsNull ? null : value.Text);
                }
            }
        }
        catch (ConfigException)
        {
            read = null;
        }

        Assert.True(
            Shown(expected) == Shown(read),
            $"{text}\nis {Shown(expected)} for the framework,\nand {Shown(read)} here"
        );
    }

    private static SortedDictionary<string, string?>? Framework(string text, Action<IConfigurationBuilder, Stream> add)
    {
        var builder = new ConfigurationBuilder();
        add(builder, new MemoryStream(Encoding.UTF8.GetBytes(text)));
        try
        {
            var root = builder.Build();
            var provider = root.Providers.Single();
            var settings = new SortedDictionary<string, string?>(KeyText.Identity);
            foreach (var (key, value) in root.AsEnumerable())
            {
                if (provider.TryGet(key, out _))
                {
                    settings.Add(key, value);
                }
            }

            return settings;
        }
        catch (Exception e) when (e is FormatException or XmlException)
        {
            return null;
        }
    }

    private static string Shown(SortedDictionary<string, string?>? settings) =>
        settings is null
            ? "refused"
            : string.Join(' ', settings.Select(static pair => $"{pair.Key.ToUpperInvariant()}={pair.Value ?? "null"}"));

    private static string ObjectOf((string Name, string Value)[] members) =>
        "{"
        + string.Join(
            ',',
            members
                .DistinctBy(static member => member.Name)
                .Select(static member => $"\"{member.Name}\":{member.Value}")
        )
        + "}";

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(at => texts[at]);
}
