using System.Net;
using System.Net.Sockets;
using Concord.Gateway.Admission;
using Concord.Gateway.Hosting;

namespace Concord.Tests.Gateway;

public sealed class InstanceNetworksTests
{
    [Theory]
    [InlineData("", "10.0.0.1 127.0.0.1 fd00::1", "10.0.0.1 127.0.0.1 fd00::1")]
    [InlineData("", "169.254.0.1 ::ffff:169.254.0.1 fd00:ec2::1 fd00:ec2::1%1 ::ffff:10.0.0.1", "10.0.0.1")]
    [InlineData("10.0.0.0/8", "127.0.0.1 ::1 0.0.0.0 192.0.2.7 10.0.0.1", "10.0.0.1")]
    [InlineData("169.254.0.0/24", "169.254.0.1", "169.254.0.1")]
    public void A_host_is_reached_only_at_its_allowed_addresses(string network, string addresses, string chosen) =>
        Assert.Equal(
            Addresses(chosen),
            new InstanceNetworks(network == "" ? [] : [IPNetwork.Parse(network)]).Choose("a", Addresses(addresses))
        );

    [Fact]
    public void The_error_names_the_address_and_the_flag() =>
        Assert.Equal(
            "shop is at 169.254.0.1. The gateway connects there only if --instance-networks names its network.",
            Assert.Throws<IOException>(() => new InstanceNetworks([]).Choose("shop", Addresses("169.254.0.1"))).Message
        );

    [Fact]
    public async Task The_gateway_makes_no_connection_to_another_network()
    {
        using var instance = new TcpListener(IPAddress.Loopback, 0);
        instance.Start();
        using var handler = new SocketsHttpHandler { UseProxy = false };
        new InstanceSockets(TestAdmission.Create(), 10) { Networks = new([IPNetwork.Parse("10.0.0.0/8")]) }.Serve(
            handler
        );
        using var http = new HttpClient(handler);

        var error = await Assert.ThrowsAsync<HttpRequestException>(() =>
            http.GetAsync(new Uri($"http://{instance.LocalEndpoint}/"), TestContext.Current.CancellationToken)
        );

        Assert.Contains("--instance-networks", error.Message, StringComparison.Ordinal);
        Assert.False(instance.Pending());
    }

    [Theory]
    [InlineData("10.0.0.0/8, 192.0.2.7", null)]
    [InlineData("", "--instance-networks is empty")]
    [InlineData(" ,", "--instance-networks is empty")]
    [InlineData("shop", "--instance-networks 'shop'")]
    public void The_flag_needs_a_network(string value, string? error)
    {
        var parsed = GatewayCommand.Create(static (_, _) => Task.FromResult(0)).Parse(["--instance-networks", value]);

        Assert.Equal(error, parsed.Errors.SingleOrDefault()?.Message.Split(':')[0]);
    }

    private static IPAddress[] Addresses(string text) => [.. text.Split(' ').Select(IPAddress.Parse)];
}
