using Concord.Admission;
using Concord.Api.Compatible;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Store;
using Concord.Tests.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible;

/// <summary>Readers share a read, but nobody gets anything from a group that is not theirs.</summary>
public sealed class ReaderGroupTests
{
    private const string Orders = "orders-prod.yaml";

    [Fact]
    public async Task A_group_reads_once_for_each_release_and_never_gets_an_old_one()
    {
        await using var host = await AdapterHost.StartAsync();
        var services = host.Server().Services;
        using var request = new RequestContext(services.GetRequiredService<AdmissionControl>());
        var reads = new List<string>();
        for (var release = 1; release <= 3; release++)
        {
            await host.PublishAsync("orders/prod", $$"""{"v":{{release}}}""");
            reads.Clear();
            foreach (var instance in (string[])["a", "b", "c"])
            {
                var name = new CountedName(InstanceIdentity.At(instance, "test"), reads);
                var (position, answer) = await services.GetRequiredService<NamedViews>().ReadAsync(request, name);
                Assert.Equal((release, name.Instance), (answer, position.Views.Single().Query.Instance));
                await host.CliAsync("service", "register", "web", "--id", instance, "--address", "http://127.0.0.1:82");
            }

            Assert.Single(reads);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_revoked_token_gets_nothing_from_its_former_group(bool bypass)
    {
        await using var host = await StartSecureAsync();
        var token = await host.CliAsync("token", "create", "old", "--role", "r");
        using var listener = await ListenAsync(host, bypass, token);
        using var revoked = await FrameClient.ConnectAsync(host, bypass, token);
        using var kept = await ListenAsync(host, bypass, await host.CliAsync("token", "create", "new", "--role", "r"));
        using var nobody = await FrameClient.ConnectAsync(host, bypass);
        Assert.Equal("403", await nobody.QueryAsync(Orders));
        Assert.Equal("v: 1", await revoked.QueryAsync(Orders));
        Assert.Equal(("v: 1", bypass), (await revoked.QueryAsync(Orders), revoked.HasBypassed));

        await host.CliAsync("token", "revoke", "old");

        // After each change of access control, the gate checks a token once more.
        Assert.Equal("v: 1", await kept.QueryAsync(Orders));
        Assert.Equal(("v: 1", bypass), (await kept.QueryAsync(Orders), kept.HasBypassed));
        Assert.Equal(("403", false), (await revoked.QueryAsync(Orders), revoked.HasBypassed));
        await host.PublishAsync("orders/prod", """{"v":2}""");
        await kept.UntilNoticesAsync(1);
        await listener.UntilEndAsync();
        Assert.Equal(0, listener.Notices);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_reader_that_is_locked_out_gets_nothing_until_its_right_returns(bool bypass)
    {
        await using var host = await StartSecureAsync();
        using var root = await ListenAsync(
            host,
            bypass,
            await host.CliAsync("token", "create", "all", "--role", "root")
        );
        using var reader = await ListenAsync(
            host,
            bypass,
            await host.CliAsync("token", "create", "app", "--role", "r")
        );

        await host.CliAsync("role", "revoke-config", "r", "orders/prod");
        Assert.Equal("403", await reader.QueryAsync(Orders));
        Assert.Equal(("403", bypass), (await reader.QueryAsync(Orders), reader.HasBypassed));
        await host.PublishAsync("orders/prod", """{"v":2}""");
        await root.UntilNoticesAsync(1);
        Assert.Equal("v: 2", await root.QueryAsync(Orders));
        Assert.Equal(("403", 0), (await reader.QueryAsync(Orders), reader.Notices));

        await host.AllowAsync("read");
        await reader.UntilNoticesAsync(1);
        Assert.Equal("v: 2", await reader.QueryAsync(Orders));
        Assert.Equal(("v: 2", bypass), (await reader.QueryAsync(Orders), reader.HasBypassed));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stable_instance_gets_nothing_from_the_group_of_the_canaries(bool bypass)
    {
        await using var host = await StartSecureAsync();
        var token = await host.CliAsync("token", "create", "app", "--role", "r");
        using var first = await ListenAsync(host, bypass, token, "127.0.0.2");
        using var second = await ListenAsync(host, bypass, token, "127.0.0.3");

        // The subscriptions outlive a release, and still make their instances canaries.
        await host.PublishAsync("orders/prod", """{"v":2}""");
        await first.UntilNoticesAsync(1);
        await second.UntilNoticesAsync(1);
        await host.StartRolloutAsync("v=3");
        await Wait.UntilAsync(
            async () => await first.QueryAsync(Orders) == "v: 3" || await second.QueryAsync(Orders) == "v: 3",
            "one is the canary"
        );
        var (canary, stable) = await first.QueryAsync(Orders) == "v: 3" ? (first, second) : (second, first);
        await canary.UntilNoticesAsync(2);
        Assert.Equal(("v: 3", bypass), (await canary.QueryAsync(Orders), canary.HasBypassed));
        Assert.Equal(("v: 2", bypass, 1), (await stable.QueryAsync(Orders), stable.HasBypassed, stable.Notices));

        await host.CliAsync("rollout", "abort", "orders/prod");
        await canary.UntilNoticesAsync(3);
        Assert.Equal("v: 2", await canary.QueryAsync(Orders));
    }

    [Fact]
    public async Task A_canary_by_label_does_not_include_its_neighbour_on_the_host()
    {
        await using var host = await AdapterHost.StartAsync();
        await host.PublishAsync("orders/prod", """{"v":1}""");
        using var eu = await FrameClient.ConnectAsync(host, repeatsHeaders: true);
        using var us = await FrameClient.ConnectAsync(host, repeatsHeaders: true, zone: "us");
        await eu.FollowAsync(Orders);
        await us.FollowAsync(Orders);

        await host.CliAsync("config", "put", "orders/prod", "v=2");
        await host.CliAsync("rollout", "start", "orders/prod", "-m", "why", "--steps", "zone=us,100");

        await us.UntilNoticesAsync(1);
        Assert.Equal(("v: 2", "v: 1"), (await us.QueryAsync(Orders), await eu.QueryAsync(Orders)));
    }

    [Fact]
    public async Task Labels_divide_a_group_and_a_long_answer_arrives_whole()
    {
        await using var host = await AdapterHost.StartAsync();
        var text = new string('x', 40_000);
        await host.PublishAsync("orders/prod", """{"v":1}""");
        await host.PublishAsync("orders/prod@zone=eu", $$"""{"v":"{{text}}"}""");
        using var eu = await FrameClient.ConnectAsync(host, repeatsHeaders: true);
        using var us = await FrameClient.ConnectAsync(host, repeatsHeaders: true, zone: "us");

        Assert.Equal(($"v: \"{text}\"", true), (await eu.QueryAsync(Orders), eu.HasBypassed));
        Assert.Equal(("v: 1", true), (await us.QueryAsync(Orders), us.HasBypassed));
    }

    [Fact]
    public async Task A_call_without_memory_does_not_take_the_bypass()
    {
        await using var host = await AdapterHost.StartAsync();
        using var client = await FrameClient.ConnectAsync(host, repeatsHeaders: true);
        var requests = host.Server().Services.GetRequiredService<AdmissionControl>().Budget(MemoryPool.Requests);
        await client.CallAsync("HealthCheckRequest", new { });
        Assert.True(client.HasBypassed);

        using var others = requests.Open("127.0.0.1");
        while (others.TryGrow(MemoryBudget.BytesPerCall)) { }

        Assert.Equal("8", await client.StatusOfAsync("HealthCheckRequest"));
    }

    private static async Task<AdapterHost> StartSecureAsync()
    {
        var host = await AdapterHost.StartAsync(secure: true);
        await host.AllowAsync("read");
        await host.PublishAsync("orders/prod", """{"v":1}""");
        return host;
    }

    private static async Task<FrameClient> ListenAsync(
        AdapterHost host,
        bool bypass,
        string token,
        string address = "127.0.0.1"
    )
    {
        var client = await FrameClient.ConnectAsync(host, bypass, token, address);
        await client.FollowAsync(Orders);
        Assert.Equal(bypass, client.HasBypassed);
        return client;
    }

    private sealed record CountedName(InstanceIdentity Instance, List<string> Reads) : IFollowedName<long>
    {
        public object Question => nameof(CountedName);

        public long BytesOf(long answer) => 0;

        public long Read(Reading reading)
        {
            Reads.Add(Instance.Id);
            return reading.View(new(new("orders", "prod", [ConfigNames.DefaultName], Labels.Empty), Instance)).Release;
        }
    }
}
