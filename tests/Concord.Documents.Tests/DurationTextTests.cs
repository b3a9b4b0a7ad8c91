using System.Globalization;
using Concord.Shared.Text;

namespace Concord.Tests.Configs;

public sealed class DurationTextTests
{
    private static readonly (string Name, long Milliseconds)[] Units =
    [
        ("ms", 1),
        ("s", 1_000),
        ("m", 60_000),
        ("h", 3_600_000),
        ("d", 86_400_000),
    ];

    [Fact]
    public void A_duration_is_the_exact_sum_of_its_parts_and_may_reach_its_limit()
    {
        for (var seed = 0; seed < 2_000; seed++)
        {
            var (random, text, sum) = (new Random(seed), "", TimeSpan.Zero);
            for (var parts = random.Next(1, 4); parts > 0; parts--)
            {
                var (thousandths, unit) = (random.Next(1, 1_000_000), Units[random.Next(Units.Length)]);
                text += (thousandths / 1000m).ToString(CultureInfo.InvariantCulture) + unit.Name;
                sum += TimeSpan.FromMicroseconds(thousandths * unit.Milliseconds);
            }

            Assert.True(DurationText.TryParse(text, sum, out var time) && time == sum, $"seed {seed}: {text}");
            Assert.False(DurationText.TryParse(text, sum - TimeSpan.FromTicks(1), out _), $"seed {seed}: {text}");
        }
    }

    [Fact]
    public void No_text_causes_an_exception_or_a_negative_duration()
    {
        string[] pieces = ["0", "9", "99999999999999", "10675199", ".", "ms", "s", "m", "h", "d", "-", " ", "e", "\0"];
        for (var seed = 0; seed < 20_000; seed++)
        {
            var random = new Random(seed);
            var text = string.Concat(random.GetItems(pieces, random.Next(7)));

            var isValid = DurationText.TryParseOrSeconds(text, TimeSpan.MaxValue, out var time);

            Assert.True(isValid ? time >= TimeSpan.Zero : time == TimeSpan.Zero, $"seed {seed}: {text}");
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("s")]
    [InlineData(".s")]
    [InlineData("1.2.3s")]
    [InlineData("-1s")]
    [InlineData("1 s")]
    [InlineData("1S")]
    [InlineData("1m30")]
    [InlineData("1e3")]
    [InlineData("NaN")]
    [InlineData("00:00:10")]
    public void Other_spellings_are_refused(string text) =>
        Assert.False(DurationText.TryParseOrSeconds(text, TimeSpan.MaxValue, out _));

    [Fact]
    public void A_number_alone_means_seconds_only_where_the_caller_asks_for_that()
    {
        Assert.False(DurationText.TryParse("1.5", TimeSpan.MaxValue, out _));
        Assert.True(DurationText.TryParseOrSeconds("1.5", TimeSpan.MaxValue, out var time));
        Assert.Equal(TimeSpan.FromMilliseconds(1_500), time);
    }
}
