using System.Net;
using System.Reflection;
using Concord.Extensions;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.IntegrationTests;

/// <summary>Tests the sample service as its own developers would, with the line from docs/connect/dotnet.md.</summary>
public sealed class WebApplicationFactoryTests
{
    /// <summary>These tests do not reference the sample, so the type for the factory is found at run time.</summary>
    [Fact]
    public async Task A_service_with_concord_switched_off_starts_without_a_server()
    {
        var sample = Assembly.LoadFrom(Path.Combine(Path.GetDirectoryName(Built.Orders)!, "Orders.dll"));

        await (Task)
            typeof(WebApplicationFactoryTests)
                .GetMethod(nameof(StartAndAskAsync), BindingFlags.NonPublic | BindingFlags.Static)!
                .MakeGenericMethod(sample.GetType("Program", throwOnError: true)!)
                .Invoke(null, null)!;
    }

    private static async Task StartAndAskAsync<TProgram>()
        where TProgram : class
    {
        await using var plain = new WebApplicationFactory<TProgram>();
        await using var factory = plain.WithWebHostBuilder(host =>
            host.UseSetting("Concord:Enabled", "false").UseContentRoot(Path.GetDirectoryName(Built.Orders)!)
        );
        using var client = factory.CreateClient();

        using var health = await client.GetAsync(
            new Uri("/health", UriKind.Relative),
            TestContext.Current.CancellationToken
        );

        Assert.Equal(HttpStatusCode.OK, health.StatusCode);
        Assert.Empty(factory.Services.GetRequiredService<ConcordStatus>().Views);
    }
}
