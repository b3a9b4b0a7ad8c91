using System.Globalization;
using System.Text;
using Deque.AxeCore.Commons;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace Concord.BrowserTests;

/// <summary>
/// Checks that every page works with poor eyesight, a keyboard, a screen reader and a small screen. If CONCORD_TOUR
/// names a folder, the test saves a screenshot of each page there, for people who change the design.
/// </summary>
public sealed class AccessibilityTests(CompanyFixture company) : IClassFixture<CompanyFixture>
{
    /// <summary>Rules whose result depends on colours or on the width. One run with all rules is enough for the
    /// rest.</summary>
    private static readonly string[] RulesOfLooks =
    [
        "color-contrast",
        "link-in-text-block",
        "scrollable-region-focusable",
    ];

    private static readonly string Tour = Environment.GetEnvironmentVariable("CONCORD_TOUR") ?? "";

    [Theory]
    [InlineData(1280, ColorScheme.Light)]
    [InlineData(1280, ColorScheme.Dark)]
    [InlineData(320, ColorScheme.Light)]
    [InlineData(320, ColorScheme.Dark)]
    public async Task Axe_finds_nothing_and_nothing_is_wider_than_the_screen(int width, ColorScheme scheme)
    {
        // Colours and widths do not depend on each other, so two of the four combinations find nearly all problems.
        var isFirst = width == 1280 && scheme == ColorScheme.Light;
        Assert.SkipUnless(
            isFirst || (width == 320 && scheme == ColorScheme.Dark) || Tier.IsLong,
            "Set CONCORD_LONG=1 to run."
        );
        var options = new AxeRunOptions { Iframes = false, ResultTypes = [ResultType.Violations] };
        if (!isFirst && !Tier.IsLong)
        {
            options.RunOnly = RunOnlyOptions.Rules(RulesOfLooks);
        }

        await using var shop = await Shop.OpenAsync(company.Address);
        var page = await company.Chromium.OpenAsync(company.Address, width, scheme);
        var found = new StringBuilder();
        foreach (var place in Company.Places)
        {
            await page.GotoAsync(place);
            await ShootAsync(page, place, width, scheme);
            foreach (var violation in (await page.RunAxe(options)).Violations)
            {
                found.AppendLine(
                    CultureInfo.InvariantCulture,
                    $"{place}: {violation.Help}: "
                        + $"{string.Join("; ", violation.Nodes.Take(3).Select(static node => node.Html))}"
                );
            }

            if (
                await page.EvaluateAsync<int>("document.documentElement.scrollWidth - window.innerWidth")
                is > 0
                    and var more
            )
            {
                found.AppendLine(CultureInfo.InvariantCulture, $"{place}: {more} px wider than the screen");
            }
        }

        Assert.Equal("", found.ToString());
    }

    /// <summary>
    /// Checks a page that appears only after a form or a missing permission. The journey tests call this.
    /// </summary>
    internal static async Task CheckAsync(IPage page, string name)
    {
        foreach (var (width, scheme) in new[] { (320, ColorScheme.Dark), (1280, ColorScheme.Light) })
        {
            await page.SetViewportSizeAsync(width, 900);
            await page.EmulateMediaAsync(new() { ColorScheme = scheme, ReducedMotion = ReducedMotion.Reduce });
            await ShootAsync(page, name, width, scheme);
            var found = (await page.RunAxe()).Violations;
            Assert.True(
                found.Length == 0,
                string.Concat(found.Select(static one => $"{one.Help}: {one.Nodes[0].Html}\n"))
            );
            Assert.True(await page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= window.innerWidth"));
        }
    }

    private static async Task ShootAsync(IPage page, string place, int width, ColorScheme scheme)
    {
        if (Tour.Length > 0)
        {
            var name =
                place.Length == 0
                    ? "home"
                    : string.Concat(place.Select(static one => char.IsLetterOrDigit(one) ? one : '-'));
            await page.ScreenshotAsync(
                new()
                {
                    Path = Path.Combine(
                        Tour,
                        $"{width}-{scheme}".ToLowerInvariant(),
                        name[..Math.Min(name.Length, 60)] + ".png"
                    ),
                    FullPage = true,
                }
            );
        }
    }
}
