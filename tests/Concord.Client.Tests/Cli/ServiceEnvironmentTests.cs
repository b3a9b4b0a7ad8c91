using System.Net;
using Concord.Agent;
using Concord.Client;
using Concord.Client.Balancing.Following;
using Concord.Client.Registry;
using Concord.Tests.Approvals;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Cli;

/// <summary>Environments of instances through the command line, REST, the agent and .NET hosts.</summary>
public sealed class ServiceEnvironmentTests
{
    private const string Register = "service register shop --address http://127.0.0.1:1 --id";
    private const string Instances = "/v1/services/shop/instances";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_permission_for_one_environment_neither_shows_nor_changes_another()
    {
        await using var team = new Team(await AuthServer.EnabledAsync());
        await using var alice = team.Server.Client("alice", "alice");
        await team.OkAsync(
            "root",
            $"{Register} live --environment prod",
            "role grant r readwrite /concord/registry/environments/dev/ --prefix"
        );

        await team.ShowsAsync("root", "service show shop --environment dev", "no instances in dev");
        await team.ShowsAsync("alice", "service show shop --environment dev", "no instances in dev");
        await team.ShowsAsync("alice", "service list", "No services");
        var watch = alice.Registry.WatchAsync(new() { Environment = "dev" }, Stop);
        Assert.Empty(Assert.IsType<ServiceWatchEvent.Full>(await watch.FirstAsync(Stop)).View.Instances);

        await using var own = await alice.Registry.RegisterAsync(
            new()
            {
                Service = "shop",
                Id = "own",
                Environment = "dev",
            },
            null,
            Stop
        );
        await team.ShowsAsync("alice", "service drain shop own -o json", "last healthy instance of shop in dev");
        await team.ShowsAsync("alice", "service drain shop own --off", "Its state is passing");
        Assert.DoesNotMatch("live", await team.OkAsync("alice", "service show shop"));
        string[] forbidden =
        [
            $"{Register} other",
            $"{Register} own --environment prod",
            $"{Register} live --environment dev",
            "service drain shop live",
            "service deregister shop live",
            "service show shop --environment prod",
            "service watch shop",
            "kv del /concord/registry/environments/dev/shop",
        ];
        foreach (var command in forbidden)
        {
            await team.RefusedAsync("alice", command, "ermission denied");
        }

        Assert.Equal(HttpStatusCode.Forbidden, (await team.RestAsync("alice", "GET", $"{Instances}/live")).Status);
        Assert.Equal(
            HttpStatusCode.NotFound,
            (await team.RestAsync("alice", "POST", $"{Instances}/gone/renew?generation=1")).Status
        );
    }

    [Fact]
    public async Task Many_first_instances_register_at_once_over_REST()
    {
        await using var team = new Team(await AuthServer.EnabledAsync());
        var answers = await Task.WhenAll(
            Enumerable
                .Range(0, 20)
                .Select(n =>
                    team.RestAsync("root", "PUT", $"{Instances}/i{n}", """{"environment":"dev","persistent":true}""")
                )
        );

        Assert.All(answers, static one => Assert.Equal(HttpStatusCode.OK, one.Status));
        Assert.Matches("\"total\":20", (await team.RestAsync("root", "GET", $"{Instances}?environment=dev")).Body);
        Assert.Matches("\"total\":0", (await team.RestAsync("root", "GET", $"{Instances}?environment=prod")).Body);
        Assert.Matches("draining", (await team.RestAsync("root", "PUT", $"{Instances}/i0/drain")).Body);
        Assert.Matches("passing", (await team.RestAsync("root", "DELETE", $"{Instances}/i0/drain")).Body);
    }

    [Fact]
    public async Task Hosts_behind_one_agent_register_and_call_in_their_own_environments()
    {
        using var folder = new TemporaryDirectory();
        await using var server = await AuthServer.StartAsync();
        var any = new IPEndPoint(IPAddress.Loopback, 0);
        var options = new AgentOptions
        {
            Name = "a",
            Endpoints = [new(server.Url)],
            Listen = any,
            GossipListen = any,
            DataDir = folder.Path,
        };
        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, Stop);
        await using var dev = Host("Development");
        await using var prod = Host("Production");

        await dev.StartAsync(Stop);
        await prod.StartAsync(Stop);
        await CallsAsync(prod, "prod");
        await CallsAsync(dev, "dev");

        WebApplication Host(string environment)
        {
            var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = environment });
            builder.Logging.ClearProviders();
            builder.WebHost.UseUrls("http://127.0.0.1:0");
            builder.Services.AddSingleton(_ => new ConcordClient($"http://{agent.Address}"));
            builder.Services.AddConcordBalancing(static balancing => balancing.CacheDirectory = null);
            builder.AddConcordRegistration(static one => (one.Service, one.DrainTime) = ("shop", TimeSpan.Zero));
            return builder.Build();
        }

        static Task CallsAsync(WebApplication caller, string environment)
        {
            var pool = caller.Services.GetRequiredService<ServiceDirectory>().Get(new("shop"));
            return Wait.UntilAsync(
                () => pool.Endpoints is [var only] && only.Instance.Environment == environment,
                environment
            );
        }
    }
}
