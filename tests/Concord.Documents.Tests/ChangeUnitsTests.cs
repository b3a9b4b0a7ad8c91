using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

public sealed class ChangeUnitsTests
{
    private static readonly ConfigPath Orders = new("orders", "prod", "application", Labels.Empty);

    [Theory]
    [InlineData("a: 1\nl: [x, y]\n", "a: 2\nl: [y]\n", "a l")]
    [InlineData("a: 1\n", "a:\n  b: 1\n  c: 2\n", "a")]
    [InlineData("a: 1\n", "a: '1'\n", "a")]
    [InlineData("a: 1\n", "a: 1 # why\n", "")]
    public void What_cannot_be_published_apart_is_one_unit(string before, string after, string units) =>
        Assert.Equal(
            units.Split(' '),
            ChangeUnits
                .Of(Orders, new(ConfigFormat.Yaml, before), new(ConfigFormat.Yaml, after))
                .Select(static one => one.Key)
        );

    [Theory]
    [InlineData("a=5\nb=y\n", "a: 5\nb: y\n", true)]
    [InlineData("a=true\nb=y\n", "a: 'true'\nb: y\n", true)]
    [InlineData("a=5\nb=y\n", "a: '5'\nb: y\n", false)]
    [InlineData("a=true\nb=y\n", "a: true\nb: y\n", false)]
    public void A_key_is_a_unit_if_a_new_format_changes_its_type(string properties, string yaml, bool isChanged)
    {
        var units = ChangeUnits.Of(Orders, new(ConfigFormat.Properties, properties), new(ConfigFormat.Yaml, yaml));

        Assert.Equal(isChanged, units.Contains("a"));
        Assert.False(units.Contains("b"));
    }

    [Fact]
    public void A_new_format_is_a_unit_of_its_own()
    {
        ConfigDocument before = new(ConfigFormat.Properties, "a=x\nb=y\n"),
            after = new(ConfigFormat.Yaml, "a: 5\nb: z\n");

        Assert.Equal("a=x\nb=z\n", ChangeUnits.Take(Orders, before, after, new HashSet<string> { "b" })?.Text);
        Assert.Equal(
            "a: 5\nb: y\n",
            ChangeUnits
                .Take(Orders, before, after, new HashSet<string> { "a", "" })
                ?.Text.Replace("\"", "", StringComparison.Ordinal)
        );
        Assert.Null(ChangeUnits.Take(Orders, before, after, new HashSet<string> { "a" }));
    }

    [Theory]
    [InlineData(ConfigFormat.Json)]
    [InlineData(ConfigFormat.Yaml)]
    [InlineData(ConfigFormat.Toml)]
    [InlineData(ConfigFormat.Properties)]
    [InlineData(ConfigFormat.Ini)]
    [InlineData(ConfigFormat.Env)]
    public void Any_units_can_be_taken_and_leave_exactly_the_others(ConfigFormat format)
    {
        string[] keys = ["a", "b", "db:host", "db:port", "log:level:app", "hosts:0"];
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var (before, after) = (random.Next(5) == 0 ? null : Make(random), Make(random));
            var all = ChangeUnits.Of(Orders, before, after).Select(static one => one.Key).ToList();
            var taken = all.Where(unit => unit.Length > 0 && random.Next(2) == 0).ToHashSet();
            if (taken.Count == 0 || taken.Count == all.Count)
            {
                continue;
            }

            var part = ChangeUnits.Take(Orders, before, after, taken);

            Assert.True(
                part is not null,
                $"Seed {seed}: {string.Join(' ', taken)} from {before?.Text} to {after.Text}"
            );
            Assert.Equal(all.Except(taken), ChangeUnits.Of(Orders, part, after).Select(static one => one.Key));
        }

        ConfigDocument Make(Random random)
        {
            var set = keys.Where(_ => random.Next(3) > 0).ToDictionary(static key => key, _ => $"{random.Next(2)}");
            var types = set
                .Keys.Where(_ => format.HasTypes() && random.Next(2) == 0)
                .ToDictionary(static key => key, static _ => ScalarKind.Number);
            return TypedEdit.Edit(new(format, ""), Orders.Name, set, types, []);
        }
    }
}
