using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>The check of a release keeps several views at once, and each may have 200,000 groups and values.</summary>
public sealed class CheckedViewMemoryTests
{
    [Fact]
    public void A_group_with_one_child_takes_little_memory()
    {
        const int Groups = 10_000;
        var node = new ConfigNode("").Child("a");
        var before = GC.GetAllocatedBytesForCurrentThread();

        for (var i = 0; i < Groups; i++)
        {
            node = node.Child("a");
        }

        Assert.InRange((GC.GetAllocatedBytesForCurrentThread() - before) / Groups, 1, 120);
    }

    [Fact]
    public void Problems_copy_neither_their_keys_nor_their_circles()
    {
        const int Keys = 1_100;
        var group = new string('g', 400);
        var document = new ConfigDocument(
            ConfigFormat.Properties,
            $"p={group}\n"
                + string.Concat(
                    Enumerable.Range(0, Keys).Select(i => $"{group}.{i}=${{${{p}}:{(i / 11 * 11) + ((i + 1) % 11)}}}\n")
                )
        );

        var (_, _, problems) = Interpolation.Resolve(FlatSettings.Of(document.Parse("application")));

        var reasons = problems
            .Select(static problem => problem.Reason)
            .Distinct<string>(ReferenceEqualityComparer.Instance);
        Assert.Equal(Keys, problems.Count);
        Assert.InRange(reasons.Sum(static reason => reason.Length) / Keys, 1, 100);
        Assert.All(problems, static problem =>
            Assert.StartsWith($"{problem.Key}: it refers to itself: ", problem.Message, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void A_view_as_properties_is_not_copied_as_a_whole()
    {
        var group = new string('g', 500);
        var text = string.Concat(Enumerable.Range(0, 1_000).Select(static i => $" k{i}: ${{n}}\n"));
        var tree = new ConfigDocument(ConfigFormat.Yaml, $"{group}:\n{text}").Parse("application");
        var settings = FlatSettings
            .Of(tree)
            .ConvertAll(static one => new ResolvedSetting(one.Key, one.Value.Text, one.Value));
        var before = GC.GetAllocatedBytesForCurrentThread();

        var rendered = ViewRenderer.Render(tree, settings, ConfigFormat.Properties);

        var copies = (GC.GetAllocatedBytesForCurrentThread() - before) / (double)(sizeof(char) * rendered.Length);
        Assert.InRange(copies, 1, 7);
        Assert.StartsWith($"{group}.k0=\\u0024{{n}}\n", rendered, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("${")]
    [InlineData("\\")]
    [InlineData("\"")]
    [InlineData(".= []#!")]
    [InlineData("\n\t\r")]
    [InlineData("\u0001\uFFFE")]
    public void The_limit_of_a_rendered_view_counts_every_escape(string part)
    {
        const int SignsAroundASetting = 16;
        var text = string.Concat(Enumerable.Repeat(part, 50));
        var tree = new ConfigNode("");
        var value = new ConfigValue(text, ScalarKind.Text, 1, 1);
        tree.Child(text).Value = value;
        ResolvedSetting[] settings = [new(text, text, value)];

        Assert.All((ConfigFormat[])[ConfigFormat.Json, ConfigFormat.Yaml, ConfigFormat.Properties], format =>
            Assert.InRange(
                ViewRenderer.Render(tree, settings, format).Length,
                1,
                ViewRenderer.Characters(tree, settings, format) + SignsAroundASetting
            )
        );
    }

    [Fact]
    public void A_replaced_child_keeps_its_place()
    {
        var node = new ConfigNode("");
        node.Child("b");

        node.Replace(new("B"));
        Assert.Same(Assert.Single(node.Children), node.Child("b"));
        node.Child("a");
        node.Replace(new("b"));

        Assert.Equal(["b", "a"], node.Children.Select(static child => child.Name));
    }

    [Fact]
    public async Task A_view_with_hidden_keys_shares_the_tree_of_the_whole_view()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/default", "secret=1");
        await centre.ReleaseAsync("shop/prod", "a=${secret}\nb=${c}\nc=2");
        var whole = centre.View("shop", "prod");

        var hiding = whole.Hiding(MaySee);

        var expected = ResolvedView.Of(centre.Store.State(), whole.Key, MaySee);
        Assert.Same(whole.Tree, hiding.Tree);
        Assert.Equal(expected.Settings, hiding.Settings);
        Assert.Equal(Assert.Single(expected.Problems), Assert.Single(hiding.Problems));
        Assert.Empty(hiding.Hiding(static _ => true).Problems);

        static bool MaySee(ConfigPath path) => path.Environment == "prod";
    }
}
