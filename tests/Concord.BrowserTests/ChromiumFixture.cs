using Microsoft.Playwright;

namespace Concord.BrowserTests;

/// <summary>Starts the installed Chromium. If it is not installed, the tests are skipped.</summary>
public sealed class ChromiumFixture : IAsyncLifetime
{
    /// <summary>Only a failing test waits this long. The limit is high because busy machines are slow.</summary>
    private const float PatienceMs = 60_000;

    /// <summary>The shell has the same engine without the browser's own interface, and needs less time.</summary>
    private static readonly string[] Names =
    [
        "chromium-headless-shell",
        "chromium",
        "chromium-browser",
        "google-chrome",
        "google-chrome-stable",
        "chrome",
    ];

    private IPlaywright? _playwright;
    private IBrowser? _browser;

    /// <summary>Set by CONCORD_CHROMIUM, or found on the path.</summary>
    private static string? Executable =>
        Environment.GetEnvironmentVariable("CONCORD_CHROMIUM") is { Length: > 0 } given
            ? given
            : (Environment.GetEnvironmentVariable("PATH") ?? "")
                .Split(Path.PathSeparator)
                .SelectMany(static folder => Names.Select(name => Path.Combine(folder, name)))
                .FirstOrDefault(File.Exists);

    public async ValueTask InitializeAsync()
    {
        if (Executable is { } executable)
        {
            _playwright = await Playwright.CreateAsync();
            _browser = await _playwright.Chromium.LaunchAsync(
                new()
                {
                    ExecutablePath = executable,
                    Args =
                    [
                        "--disable-gpu",
                        "--disable-quic",
                        "--no-first-run",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--disable-sync",
                    ],
                }
            );
        }
    }

    /// <summary>Opens a browser window that has its own cookies.</summary>
    public async Task<IPage> OpenAsync(
        string address,
        int width = 1280,
        ColorScheme scheme = ColorScheme.Light,
        bool withCodeEditor = false,
        string timeZone = "UTC",
        bool expectsFailures = false
    )
    {
        Assert.SkipWhen(_browser is null, "There is no Chromium: install it, or set CONCORD_CHROMIUM to its path.");
        var context = await _browser.NewContextAsync(
            new()
            {
                BaseURL = address + "/console/",
                ViewportSize = new() { Width = width, Height = 900 },
                ColorScheme = scheme,
                Locale = "en-GB",
                TimezoneId = timeZone,
            }
        );
        if (!withCodeEditor)
        {
            // Tests can fill the plain field, and it loads much faster.
            await context.AddInitScriptAsync(
                "location.protocol == 'http:' && localStorage.setItem('concord editor', 'plain')"
            );
        }

        PageFaultsAttribute.Watch(context, expectsFailures);
        context.SetDefaultTimeout(PatienceMs);
        Assertions.SetDefaultExpectTimeout(PatienceMs);
        return await context.NewPageAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await (_browser?.DisposeAsync() ?? default);
        _playwright?.Dispose();
    }
}
