using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Concord.IntegrationTests.Upgrades;

/// <summary>The sample service Orders, with a folder for its last known good values.</summary>
internal sealed partial class OrdersProcess : IAsyncDisposable
{
    private OrdersProcess(TestProcess process) => Process = process;

    public TestProcess Process { get; }

    public static OrdersProcess Start(string program, string server, string cache)
    {
        var environment = new Dictionary<string, string>
        {
            ["CONCORD_ENDPOINTS"] = server,
            ["Concord__Cache__Directory"] = cache,
            ["ASPNETCORE_URLS"] = "http://127.0.0.1:0",
            ["DOTNET_ENVIRONMENT"] = "Development",
        };
        return new OrdersProcess(TestProcess.Start(program, [], environment));
    }

    /// <summary>The discount in the price that the service returns.</summary>
    public async Task<decimal> DiscountAsync()
    {
        var line = await Process.WaitForLineAsync(line => Listening().IsMatch(line));
        using var http = new HttpClient { BaseAddress = new Uri(Listening().Match(line).Groups["address"].Value) };
        var price = await http.GetFromJsonAsync<JsonElement>(
            "/price/apple?quantity=10",
            TestContext.Current.CancellationToken
        );
        return price.GetProperty("discount").GetDecimal();
    }

    public ValueTask DisposeAsync() => Process.DisposeAsync();

    [GeneratedRegex(@"Now listening on: (?<address>http://\S+)")]
    private static partial Regex Listening();
}
