using System.Globalization;
using Concord.Configuration.Approvals;
using Concord.Documents.Model;
using Concord.Tests.Configs;

namespace Concord.Tests.Approvals;

public sealed class FreezeWindowTests
{
    /// <summary>Berlin's clocks go forward on 28 March 2027.</summary>
    [Theory]
    [InlineData("22:00..6:00", "2027-01-04T21:00Z", "2027-01-05T05:00Z")]
    [InlineData("18:00..24:00", "2027-01-04T17:00Z", "2027-01-04T23:00Z")]
    [InlineData("Fri 16:00..Mon 08:00", "2027-03-26T15:00Z", "2027-03-29T06:00Z")]
    [InlineData("sat .. sun", "2027-01-01T23:00Z", "2027-01-03T23:00Z")]
    [InlineData("2027-12-20..2028-01-02", "2027-12-19T23:00Z", "2028-01-02T23:00Z")]
    [LinuxOnly("IANA time zones")]
    public void A_window_follows_the_clocks_of_its_zone(string window, string start, string end)
    {
        var policy = new PublishPolicy("*/*", 0, [], "", [window], "Europe/Berlin");
        Assert.Equal(
            [false, true, true, false],
            new[] { IsFrozen(start, -1), IsFrozen(start, 0), IsFrozen(end, -1), IsFrozen(end, 0) }
        );

        bool IsFrozen(string time, int seconds) =>
            policy.FreezeAt(DateTimeOffset.Parse(time, CultureInfo.InvariantCulture).AddSeconds(seconds)) is not null;
    }

    [Theory]
    [InlineData("Fri")]
    [InlineData("Fri..08:00")]
    [InlineData("08:00..08:00")]
    [InlineData("2028-01-02..2027-12-20")]
    [InlineData("2027-02-30..2027-03-01")]
    public void A_wrong_window_is_refused(string window) =>
        ConfigErrors.Of(
            () =>
            {
                FreezeWindow.Parse(window);
            },
            ConfigErrorCode.InvalidRequest,
            "freezes"
        );

    [Fact]
    public void Any_text_is_refused_or_is_a_window_that_contains_its_start()
    {
        string[] parts = ["Mon", "Sun", " ", " ", "0:00", "24:00", "23:59", "9999-12-31", "0001-01-01", ".", "\0", "٣"];
        for (var seed = 0; seed < 3_000; seed++)
        {
            var random = new Random(seed);
            string Point() => string.Concat(random.GetItems(parts, random.Next(1, 4)));
            var text = $"{Point()}..{Point()}";
            if (Record.Exception(() => FreezeWindow.Parse(text)) is not ConfigException)
            {
                var window = FreezeWindow.Parse(text);
                Assert.True(window.Contains(new(window.Start, DateTimeKind.Unspecified)), $"seed {seed}: {text}");
            }
        }
    }
}
