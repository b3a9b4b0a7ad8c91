using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class InterpolationTests
{
    [Theory]
    [InlineData("a=1\nb=x${a}y${A}\n", "x1y1")]
    [InlineData("a=${c}\nc=2\nb=${a}\n", "2")]
    [InlineData("zone=eu\nhosts.eu=h1\nb=${hosts:${zone}}\n", "h1")]
    [InlineData("hosts.eu=h1\nb=${hosts.eu}\n", "h1")]
    [InlineData("b=$${a} costs $5 $$\n", "${a} costs $5 $$")]
    [InlineData("a=}\nb={${a}}\n", "{}}")]
    [InlineData("a=$${x}\nb=${a}\n", "${x}")]
    public void References_are_filled_in(string properties, string expected)
    {
        var (values, problems) = Resolve(properties);
        Assert.Empty(problems);
        Assert.Equal(expected, values["b"]);
    }

    [Fact]
    public void A_circle_is_named_by_its_keys_and_nothing_in_it_changes()
    {
        var (values, problems) = Resolve("a=${b}\nb=x${c}\nc=${a}\nd=${a}\ne=fine\n");

        Assert.Equal(["${b}", "x${c}", "${a}", "${a}", "fine"], values.Values);
        Assert.Equal(
            [
                "a: it refers to itself: a → b → c → a.",
                "b: it refers to itself: a → b → c → a.",
                "c: it refers to itself: a → b → c → a.",
                "d: it refers to 'a', which cannot be resolved.",
            ],
            problems.Select(static problem => problem.Message).Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void Keys_that_lead_into_a_circle_are_not_part_of_it()
    {
        var (_, problems) = Resolve("a=${b}\nb=${c}\nc=${b}\n");

        Assert.Equal(
            "a: it refers to 'b', which cannot be resolved.",
            problems.Single(static problem => problem.Key == "a").Message
        );
        Assert.Equal(
            "b: it refers to itself: b → c → b.",
            problems.Single(static problem => problem.Key == "b").Message
        );
    }

    [Theory]
    [InlineData("b=${nowhere}\n", "b: there is no key 'nowhere' to refer to.")]
    [InlineData("b=${open\n", "b: a reference '${' has no '}'; write '$${' for the text '${'.")]
    [InlineData("g.x=1\nb=${g}\n", "b: there is no key 'g' to refer to.")]
    public void An_unresolved_reference_keeps_its_text(string properties, string problem)
    {
        var (values, problems) = Resolve(properties);
        Assert.Equal(problem, Assert.Single(problems).Message);
        Assert.StartsWith("${", values["b"], StringComparison.Ordinal);
    }

    [Fact]
    public void Doubling_references_are_stopped_by_size()
    {
        var doubling =
            "k0="
            + new string('x', 100)
            + "\n"
            + string.Concat(Enumerable.Range(1, 30).Select(static i => $"k{i}=${{k{i - 1}}}${{k{i - 1}}}\n"));
        var (values, problems) = Resolve(doubling);
        Assert.Contains(problems, static problem => problem.Code == ConfigErrorCode.TooLarge);
        Assert.All(values.Values, static value => Assert.True(value.Length <= ConfigLimits.InterpolatedCharacters));
    }

    [Fact]
    public void A_chain_of_thousands_is_filled_in_from_both_ends()
    {
        var forwards =
            "k00000=x\n" + string.Concat(Enumerable.Range(1, 9_000).Select(static i => $"k{i:D5}=${{k{i - 1:D5}}}\n"));
        var backwards =
            string.Concat(Enumerable.Range(0, 9_000).Select(static i => $"k{i:D5}=${{k{i + 1:D5}}}\n")) + "k09000=x\n";
        foreach (var (values, problems) in new[] { Resolve(forwards), Resolve(backwards) })
        {
            Assert.Empty(problems);
            Assert.All(values.Values, static value => Assert.Equal("x", value));
        }
    }

    [Fact]
    public void A_long_circle_ends_too()
    {
        var circle = string.Concat(Enumerable.Range(0, 1_000).Select(static i => $"k{i}=${{k{(i + 1) % 1_000}}}\n"));
        var problems = Resolve(circle).Problems;
        Assert.Equal(1_000, problems.Select(static problem => problem.Key).Distinct().Count());
        Assert.All(problems, static problem => Assert.InRange(problem.Message.Length, 1, 200));
    }

    /// <summary>Each key of the circle has a message, so a message must not hold all the long keys.</summary>
    [Fact]
    public void A_circle_of_long_keys_has_short_messages()
    {
        var group = new string('g', 400);
        var circle = string.Concat(
            Enumerable.Range(0, 100).Select(i => $"{group}.k{i}=${{${{p}}.k{(i + 1) % 100}}}\n")
        );
        var problems = Resolve($"p={group}\n{circle}").Problems;
        Assert.Equal(100, problems.Count);
        Assert.All(problems, static problem => Assert.InRange(problem.Message.Length, 400, 1_500));
    }

    [Fact]
    public void References_in_references_are_stopped_before_they_reach_the_stack()
    {
        var deep = "a=" + string.Concat(Enumerable.Repeat("${", 100_000)) + "\n";
        Assert.Equal(ConfigErrorCode.TooLarge, Assert.Single(Resolve(deep).Problems).Code);
        Assert.True(Interpolation.IsTooDeep(deep));
        Assert.False(
            Interpolation.IsTooDeep(
                string.Concat(Enumerable.Repeat("${a}", 1_000)) + string.Concat(Enumerable.Repeat("$${", 1_000))
            )
        );
    }

    /// <summary>A user who may write a draft may not be allowed to read the values that it refers to.</summary>
    [Fact]
    public void A_problem_does_not_tell_the_values_of_other_keys() =>
        Assert.Equal(
            "b: there is no key 'none:${password}' to refer to.",
            Assert.Single(Resolve("password=hunter3\nb=${none:${password}}\n").Problems).Message
        );

    [Fact]
    public void Many_large_values_are_stopped_before_they_fill_the_memory()
    {
        var many =
            "big="
            + new string('x', 60_000)
            + "\n"
            + string.Concat(Enumerable.Range(0, 5_000).Select(static i => $"k{i}=${{big}}\n"));
        var (values, problems) = Resolve(many);
        Assert.Contains(problems, static problem => problem.Code == ConfigErrorCode.TooLarge);
        Assert.True(values.Values.Sum(static value => (long)value.Length) < 2 * ConfigLimits.ViewBytes);
    }

    private static (Dictionary<string, string> Values, List<ViewProblem> Problems) Resolve(string properties)
    {
        var settings = FlatSettings.Of(new ConfigDocument(ConfigFormat.Properties, properties).Parse("x"));
        var (values, _, problems) = Interpolation.Resolve(settings);
        return (settings.Zip(values).ToDictionary(static pair => pair.First.Key, static pair => pair.Second), problems);
    }
}
