using System.Net;
using System.Net.Sockets;
using Concord.Gateway.Admission;

namespace Concord.Tests.Gateway;

public sealed class SilentInstancesTests
{
    [Fact]
    public void A_timeout_fails_only_the_earlier_requests_to_that_instance()
    {
        var (silent, instance) = (new SilentInstances(), new DnsEndPoint("a.test", 80));
        using var request = new HttpRequestMessage { Version = HttpVersion.Version20 };
        using var timeout = new CancellationTokenSource();
        SilentInstances.Stamp(request);
        silent.BeginAttempt(instance, request, timeout.Token);

        timeout.Cancel();

        Assert.IsType<SocketException>(ErrorOf(instance));
        Assert.Null(ErrorOf(new("b.test", 80)));
        SilentInstances.Stamp(request);
        Assert.Null(ErrorOf(instance));

        Exception? ErrorOf(DnsEndPoint target) =>
            Record.Exception(() => silent.BeginAttempt(target, request, CancellationToken.None));
    }
}
