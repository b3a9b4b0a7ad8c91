using System.Net;
using Concord.Agent;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Concord.Tests.Extensions;

/// <summary>The command line, a real server, and services that have only their validation of options.</summary>
[SystemTest]
public sealed class ServiceQuestionTests : TeamTest
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("config put orders/prod Db:Port=77", "Db: The port 77 is too high.")]
    [InlineData("config put orders/prod Db:Port=many", "Db:Port")]
    [InlineData("config unset orders/prod Db:Host", "Db: The host is required.")]
    public async Task A_change_that_the_service_would_reject_needs_a_confirmation(string change, string reason)
    {
        await ReleaseAsync("orders/prod", "Db:Host=db Db:Port=1");
        using var orders = await StartAsync("orders");
        await RunAsync(change);

        Assert.Contains(reason, await RefusalAsync("orders/prod"), StringComparison.Ordinal);

        Assert.Contains("applied 1", await RunAsync("config instances orders/prod"), StringComparison.Ordinal);
        await RunAsync("config publish orders/prod -m anyway --confirm rejected");
        await UntilListedAsync("orders", "rejected 2");

        // It has this fault already, so it does not stop other changes.
        await ReleaseAsync("orders/prod", "Other=1");
    }

    [Fact]
    public async Task One_of_three_importers_stops_a_shared_change()
    {
        await ReleaseAsync("shared/prod", "Db:Host=db Db:Port=1");
        foreach (var importer in new[] { "cart", "orders", "search" })
        {
            await ReleaseFileAsync($"{importer}/prod/imports", "yaml", "- shared");
        }

        using var cart = await StartAsync("cart", portMax: 100);
        using var orders = await StartAsync("orders");
        using var search = await StartAsync("search", portMax: 100);
        await RunAsync("config put shared/prod Db:Port=77");

        var refusal = await RefusalAsync("shared/prod");

        Assert.Contains("orders/prod would reject", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("cart/prod", refusal, StringComparison.Ordinal);
        Assert.Equal(1, cart.Services.GetRequiredService<IOptionsMonitor<Db>>().CurrentValue.Port);
    }

    [Fact]
    public async Task A_refusal_does_not_quote_a_proposed_secret()
    {
        await ReleaseAsync("orders/prod", "Db:Host=db Db:Port=1");
        using var orders = await StartAsync("orders");
        await RunAsync("config put orders/prod Db:Port=correct-horse --secret");

        var refusal = await RefusalAsync("orders/prod");

        Assert.Contains("Db:Port", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("horse", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_service_behind_an_agent_is_asked()
    {
        await ReleaseAsync("orders/prod", "Db:Host=db Db:Port=1");
        var any = new IPEndPoint(IPAddress.Loopback, 0);
        var options = new AgentOptions
        {
            Name = "a",
            Endpoints = [new(Server.Url)],
            Credentials = new("root", "root"),
            Listen = any,
            GossipListen = any,
            DataDir = PathOf("agent"),
        };
        await using var agent = await AgentProcess.StartAsync(options, NullLoggerFactory.Instance, Stop);
        using var orders = await StartAsync("orders", agent: new($"http://{agent.Address}"));
        await RunAsync("config put orders/prod Db:Port=77");

        Assert.Contains("The port 77 is too high.", await RefusalAsync("orders/prod"), StringComparison.Ordinal);
    }

    private async Task<IHost> StartAsync(string application, int portMax = 10, Uri? agent = null)
    {
        using var test = new TestHost();
        var builder = test.Builder(agent ?? new(Server.Url), options =>
        {
            (options.Application, options.Environment) = (application, "prod");
            options.Cache.Enabled = false;
            options.Credentials = agent is null ? new("root", "root") : null;
        });
        builder.Services.AddOptions<Db>().BindConfiguration("Db").ValidateOnStart();
        builder.Services.AddSingleton<IValidateOptions<Db>>(new DbValidator(portMax));
        var host = builder.Build();
        await host.StartAsync(Stop);
        await UntilListedAsync(application, "applied");
        return host;
    }

    private Task UntilListedAsync(string application, string state) =>
        Wait.UntilAsync(
            async () =>
                (await RunAsync($"config instances {application}/prod")).Contains(
                    $"  {state}",
                    StringComparison.Ordinal
                ),
            $"{application} is listed as {state}"
        );

    private async Task<string> RefusalAsync(string target) =>
        string.Join(
            ' ',
            (await RunAsync($"config publish {target} -m bad", exitCode: 1)).Split(
                [' ', '\n'],
                StringSplitOptions.RemoveEmptyEntries
            )
        );

    private sealed class Db
    {
        public string Host { get; set; } = "";

        public int Port { get; set; }
    }

    private sealed class DbValidator(int portMax) : IValidateOptions<Db>
    {
        public ValidateOptionsResult Validate(string? name, Db db) =>
            db.Host.Length == 0 ? ValidateOptionsResult.Fail("The host is required.")
            : db.Port > portMax ? ValidateOptionsResult.Fail($"The port {db.Port} is too high.")
            : ValidateOptionsResult.Success;
    }
}
