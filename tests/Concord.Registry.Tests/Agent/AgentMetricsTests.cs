using System.Net;
using Concord.Admission;
using Concord.Agent;
using Concord.Server.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Agent;

public sealed class AgentMetricsTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_metrics_port_shows_usage_and_refusals_and_serves_no_calls()
    {
        await using var server = await ConcordServer.StartAsync(
            new() { ListenClientUrls = [new("http://127.0.0.1:0")] },
            NullLoggerFactory.Instance
        );
        using var folder = new AgentFolder();
        var options = new AgentOptions
        {
            Name = "a",
            Endpoints = server.ClientUrls,
            Listen = new(IPAddress.Loopback, 0),
            GossipListen = new(IPAddress.Loopback, 0),
            ListenMetrics = new(IPAddress.Loopback, 0),
            DataDir = folder.FullName,
        };
        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, Cancellation);
        var port = agent.Services.GetServices<IHostedService>().OfType<MetricsPort>().Single();
        using var http = new HttpClient { BaseAddress = port.Url };
        var admission = agent.Services.GetRequiredService<AdmissionControl>();
        using var permit = await admission.Scheduler(WorkClass.AgentCacheLongRead).AcquireAsync("a", Cancellation);
        using var account = admission.Budget(MemoryPool.Requests).Open("a");
        Assert.False(account.TryGrow(2 * options.CallBytesMax));

        var lines = (await http.GetStringAsync("/metrics", Cancellation)).Split('\n');
        using var call = await http.PostAsync("/grpc.health.v1.Health/Check", null, Cancellation);

        Assert.Contains("""concord_work_permits{class="agent_cache_long_read"} 1""", lines);
        Assert.Contains("""concord_memory_budget_refused_total{pool="requests"} 1""", lines);
        Assert.Contains("# TYPE concord_memory_budget_refused_total counter", lines);
        Assert.Equal(HttpStatusCode.NotFound, call.StatusCode);
    }
}
