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
    private static readonly string Tour = Environment.GetEnvironmentVariable("CONCORD_TOUR") ?? "";

    /// <summary>
    /// Axe takes seconds for a page. So the usual run gives each combination a part of the pages, and only the long run
    /// and the tour have all pages in all combinations.
    /// </summary>
    [Theory]
    [InlineData(1280, ColorScheme.Light, 0)]
    [InlineData(1280, ColorScheme.Dark, 2)]
    [InlineData(320, ColorScheme.Light, 4)]
    [InlineData(320, ColorScheme.Dark, 6)]
    public async Task Axe_finds_nothing_and_nothing_is_wider_than_the_screen(int width, ColorScheme scheme, int part)
    {
        var places = Company.Places.Where((_, index) => Tier.IsLong || Tour.Length > 0 || index % 8 == part);
        await using var shop = await Shop.OpenAsync(company.Address);
        var page = await company.Chromium.OpenAsync(company.Address, width, scheme);
        var found = new StringBuilder();
        foreach (var place in places)
        {
            await page.GotoAsync(place);
            await ShootAsync(page, place, width, scheme);
            foreach (var violation in await ViolationsAsync(page))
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
            var found = await ViolationsAsync(page);
            Assert.True(
                found.Length == 0,
                string.Concat(found.Select(static one => $"{one.Help}: {one.Nodes[0].Html}\n"))
            );
            Assert.True(await page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= window.innerWidth"));
        }
    }

    /// <summary>No checked page has a frame. By default, axe also describes each element that passes.</summary>
    private static async Task<AxeResultItem[]> ViolationsAsync(IPage page) =>
        (await page.RunAxe(new AxeRunOptions { Iframes = false, ResultTypes = [ResultType.Violations] })).Violations;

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
