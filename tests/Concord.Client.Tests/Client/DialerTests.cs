using System.Net;
using System.Net.Sockets;
using Concord.Protocol;

namespace Concord.Tests.Client;

public sealed class DialerTests
{
    private static readonly IPAddress[] Addresses = [IPAddress.IPv6Loopback, IPAddress.Loopback];

    [Fact]
    public async Task A_silent_address_does_not_hold_up_the_next_and_its_late_connection_is_closed()
    {
        using MemoryStream late = new(),
            second = new();

        Assert.Same(second, await Dialer.FirstAsync(Addresses, OpenAsync, TestContext.Current.CancellationToken));
        Assert.Equal((false, true), (late.CanRead, second.CanRead));

        async Task<MemoryStream> OpenAsync(IPAddress address, CancellationToken stop)
        {
            if (address.Equals(Addresses[1]))
            {
                return second;
            }

            await new TaskCompletionSource()
                .Task.WaitAsync(stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return late;
        }
    }

    [Fact]
    public async Task The_error_comes_after_all_addresses_have_refused()
    {
        List<IPAddress> tried = [];

        var error = await Assert.ThrowsAsync<SocketException>(() =>
            Dialer.FirstAsync(Addresses, Refuse, TestContext.Current.CancellationToken)
        );

        Assert.Equal(SocketError.ConnectionRefused, error.SocketErrorCode);
        Assert.Equal(Addresses, tried);

        Task<Socket> Refuse(IPAddress address, CancellationToken stop)
        {
            tried.Add(address);
            return Task.FromException<Socket>(new SocketException((int)SocketError.ConnectionRefused));
        }
    }
}
