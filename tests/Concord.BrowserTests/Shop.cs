using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Concord.BrowserTests;

/// <summary>A service that gets its settings from Concord, and refuses releases that fail its validation.</summary>
internal sealed class Shop : IAsyncDisposable
{
    private readonly IHost _host;
    private readonly string _cache;

    private Shop(IHost host, string cache) => (_host, _cache) = (host, cache);

    public sealed class Pricing
    {
        [Range(0, 0.9)]
        public double Discount { get; set; }
    }

    public double Discount => _host.Services.GetRequiredService<IOptionsMonitor<Pricing>>().CurrentValue.Discount;

    /// <summary>Waits until the service uses this discount.</summary>
    public async Task GetsAsync(double discount)
    {
        var arrived = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var listening = _host
            .Services.GetRequiredService<IOptionsMonitor<Pricing>>()
            .OnChange(pricing =>
            {
                if (pricing.Discount == discount)
                {
                    arrived.TrySetResult();
                }
            });
        if (Discount != discount)
        {
            await arrived.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        }
    }

    public static async Task<Shop> OpenAsync(string concord, string environment = "dev")
    {
        var cache = Directory.CreateTempSubdirectory("concord-shop-").FullName;
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { ApplicationName = "orders", EnvironmentName = environment }
        );
        builder.AddConcord(options =>
        {
            options.Endpoints.Add(concord);
            options.Cache.Directory = cache;
        });
        builder
            .Services.AddOptions<Pricing>()
            .BindConfiguration(nameof(Pricing))
            .ValidateDataAnnotations()
            .ValidateOnStart();
        var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        return new(host, cache);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        Directory.Delete(_cache, recursive: true);
    }
}
