using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using CsCheck;

namespace Concord.Tests.Configs;

/// <summary>
/// Concord reads its own documents back as the same settings, and other programs read the same values from them.
/// </summary>
public sealed class RenderedDocumentTests
{
    private static readonly Gen<string> Text = Gen.OneOf(
        Gen.String[Gen.Char[" a=:#!\\\"'{}[],/*\t\r\n\0ü漢\u0085\u2028$-~|>&%@`?."], 0, 8],
        OneOf(
            "${a}",
            "$${a}",
            "$$${a}",
            "\\${a}",
            "😀",
            "null",
            "true",
            "1.50",
            "007",
            "1e3",
            "~",
            "yes",
            "- x",
            "2001-12-14",
            "${",
            "{}",
            "[]"
        )
    );

    private static readonly Gen<string> Name = Gen.OneOf(
        Gen.String[Gen.Char["aB.-_ =#!\\[]'\"{}ü0$,&*?|/\t\n\0\u0085"], 1, 4]
            .Where(static name => name.Trim().Length > 0),
        OneOf("", "404", "0", "1", "null", "Microsoft.AspNetCore", "${x}", "on", "[0]", "<<", "-")
    );

    private static readonly Gen<ConfigNode> Node = Gen.Recursive<ConfigNode>(
        static (depth, self) =>
            depth > 3
                ? Leaf
                : Gen.Frequency(
                    (4, Leaf),
                    (3, Gen.Select(Name, self).Array[0, 3].Select(static members => Parent(isList: false, members))),
                    (
                        2,
                        self.Array[0, 3]
                            .Select(static items =>
                                Parent(isList: true, [.. items.Select(static (item, index) => ($"{index}", item))])
                            )
                    )
                )
    );

    private static Gen<ConfigNode> Leaf =>
        Gen.Select(Text, Gen.Int[0, 9])
            .Select(
                static (text, kind) =>
                    new ConfigNode("")
                    {
                        Value = kind switch
                        {
                            0 => new("", ScalarKind.Null, 0, 0),
                            1 => new("true", ScalarKind.Boolean, 0, 0),
                            2 => new("1.50", ScalarKind.Number, 0, 0),
                            _ => new(ReferenceText.Escape(text), ScalarKind.Text, 0, 0),
                        },
                    }
            );

    [SystemTest]
    [Theory]
    [InlineData(ConfigFormat.Json)]
    [InlineData(ConfigFormat.Yaml)]
    [InlineData(ConfigFormat.Properties)]
    internal void Random_settings_are_read_back(ConfigFormat format) =>
        Gen.Select(Name, Node)
            .Array[1, 4]
            .Sample(
                members =>
                {
                    var view = new ConfigNode("");
                    LayerMerge.Apply(view, Parent(isList: false, members), 0);
                    var settings = FlatSettings.Of(view);
                    var (values, _, _) = Interpolation.Resolve(settings);
                    var resolved = settings
                        .Zip(values, static (setting, value) => new ResolvedSetting(setting.Key, value, setting.Value))
                        .ToList();

                    var rendered = ViewRenderer.Render(view, resolved, format);
                    var read = FlatSettings.Of(new ConfigDocument(format, rendered).Parse("x", isNew: true));
                    var (again, _, problems) = Interpolation.Resolve(read);

                    // .properties has no null.
                    var hasNull = format != ConfigFormat.Properties;
                    Assert.Empty(problems);
                    Assert.Equal(
                        resolved.Select(setting => (setting.Key, setting.Value, hasNull && setting.IsNull)),
                        read.Zip(again, (setting, value) => (setting.Key, value, hasNull && setting.Value.IsNull))
                    );
                },
                iter: 10_000
            );

    [Fact]
    public void Yaml_has_escapes_for_the_characters_that_other_readers_refuse()
    {
        var view = new ConfigNode("");
        var value = new ConfigValue("\uFFFF", ScalarKind.Text, 0, 0);
        view.Child("\uFFFE").Value = value;

        var rendered = ViewRenderer.Render(view, [new("\uFFFE", value.Text, value)], ConfigFormat.Yaml);

        Assert.Equal("\"\\ufffe\": \"\\uffff\"\n", rendered);
    }

    private static Gen<string> OneOf(params string[] texts) => Gen.Int[0, texts.Length - 1].Select(at => texts[at]);

    private static ConfigNode Parent(bool isList, (string Name, ConfigNode Node)[] members)
    {
        var node = new ConfigNode("") { IsList = isList };
        foreach (var (name, member) in members)
        {
            var child = node.Child(name);
            if (child.IsEmpty && !child.IsList)
            {
                (child.Value, child.IsList) = (member.Value, member.IsList);
                foreach (var inner in member.Children)
                {
                    child.Replace(inner);
                }
            }
        }

        return node;
    }
}
