using System.Diagnostics;

namespace Concord.IntegrationTests.Chart;

internal static class Probe
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(150);

    /// <summary>Fails with the output of the process, if it ends or never answers.</summary>
    public static async Task UntilOkAsync(HttpClient http, string url, TestProcess process)
    {
        var waited = Stopwatch.StartNew();
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (await timer.WaitForNextTickAsync())
        {
            try
            {
                await http.GetStringAsync(url);
                return;
            }
            catch (HttpRequestException error)
            {
                Assert.False(
                    process.HasExited || waited.Elapsed > Patience,
                    $"{url}: {error.Message}\n{process.Output}"
                );
            }
        }
    }
}
