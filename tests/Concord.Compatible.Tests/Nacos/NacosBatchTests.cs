using Concord.Registry;
using Concord.Registry.Model;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Compatible;

public sealed class NacosBatchTests
{
    private const string Batch = "BatchInstanceRequest";

    [Fact]
    public async Task A_batch_is_one_write_that_leaves_unchanged_entries_alone()
    {
        await using var host = await AdapterHost.StartAsync();
        using var client = await JavaClient.ConnectAsync(host);
        var start = Revision();

        await client.CallAsync(Batch, Ports(1, 3000));
        await client.CallAsync(Batch, Ports(1, 3000));
        Assert.Equal((start + 1, 3000), (Revision(), Stored(host).Count));

        await client.CallAsync(Batch, Ports(2001, 1010));
        Assert.Equal(start + 2, Revision());
        Assert.Equal(
            [(start + 1, 1000), (start + 2, 10)],
            Stored(host).CountBy(static one => one.Revision).Select(static one => (one.Key, one.Value)).Order()
        );

        long Revision() => host.Server().Replica.View.Revision;
    }

    [Fact]
    public async Task A_batch_that_the_store_cannot_take_at_once_is_written_in_parts()
    {
        await using var host = await AdapterHost.StartAsync(configure: static options =>
            options with
            {
                MaxRequestBytes = 16 << 10,
            }
        );
        using var client = await JavaClient.ConnectAsync(host);

        await client.CallAsync(Batch, Ports(1, 100));
        await client.CallAsync(Batch, Ports(51, 100));

        Assert.Equal(
            Enumerable.Range(51, 100),
            Stored(host).Select(static one => one.Record.Endpoints[0].Port).Order()
        );
    }

    [Fact]
    public async Task A_deregistration_just_after_a_reconnection_removes_what_the_former_connection_has()
    {
        await using var host = await AdapterHost.StartAsync();
        using JavaClient former = await JavaClient.ConnectAsync(host),
            neighbour = await JavaClient.ConnectAsync(host),
            next = await JavaClient.ConnectAsync(host);
        await former.CallAsync(Batch, Ports(81, 2));
        await neighbour.CallAsync(Batch, Ports(83, 1));

        await DeregisterAsync(next, 81);

        Assert.Equal(83, Assert.Single(Stored(host)).Record.Endpoints[0].Port);
    }

    [Fact]
    public async Task A_deregistration_after_a_reconnection_leaves_other_namespaces_alone()
    {
        await using var host = await AdapterHost.StartAsync();
        using JavaClient former = await JavaClient.ConnectAsync(host),
            next = await JavaClient.ConnectAsync(host);
        await former.CallAsync(Batch, Ports(81, 1));
        await former.CallAsync(Batch, Ports(81, 1, "test"));

        await DeregisterAsync(next, 81);

        Assert.Equal("test", Assert.Single(Stored(host)).Environment);
    }

    [Fact]
    public async Task A_connection_does_not_deregister_an_instance_that_was_registered_over_HTTP()
    {
        await using var host = await AdapterHost.StartAsync();
        using var client = await JavaClient.ConnectAsync(host);
        const string Register = "POST /nacos/v1/ns/instance?serviceName=orders&namespaceId=prod&ip=127.0.0.1&port=81";
        (await host.SendAsync("nacos", Register)).Is(200);

        await DeregisterAsync(client, 81);

        Assert.Single(Stored(host));
    }

    [Fact]
    public async Task A_late_deregistration_leaves_the_successor_at_its_address_alone()
    {
        await using var host = await AdapterHost.StartAsync();
        using JavaClient leaving = await JavaClient.ConnectAsync(host),
            successor = await JavaClient.ConnectAsync(host);
        await leaving.CallAsync(Batch, Ports(81, 3));
        await successor.CallAsync(Batch, Ports(81, 2));

        await DeregisterAsync(leaving, 81);

        Assert.Equal([81, 82], Stored(host).Select(static one => one.Record.Endpoints[0].Port).Order());
    }

    private static async Task DeregisterAsync(JavaClient client, int port) =>
        await client.CallAsync(
            "InstanceRequest",
            new
            {
                type = "deregisterInstance",
                serviceName = "orders",
                @namespace = "prod",
                instance = new { ip = "127.0.0.1", port },
            }
        );

    private static IReadOnlyList<RegistryInstance> Stored(AdapterHost host) =>
        host.Server().Services.GetRequiredService<RegistryStore>().State().Instances("orders");

    private static object Ports(int first, int count, string space = "prod") =>
        new
        {
            serviceName = "orders",
            @namespace = space,
            instances = Enumerable.Range(first, count).Select(static port => new { ip = "127.0.0.1", port }),
        };
}
