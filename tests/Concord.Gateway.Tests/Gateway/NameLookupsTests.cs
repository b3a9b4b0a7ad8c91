using System.Net;
using System.Net.Sockets;
using Concord.Gateway.Admission;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.Gateway;

public sealed class NameLookupsTests
{
    private static CancellationToken Patience => RestServer.Patience;

    [Fact]
    public async Task Names_that_hang_take_few_threads_and_delay_no_other_service()
    {
        const int Names = 2 * NameLookups.LookupsMax;
        using var answers = new ManualResetEventSlim();
        var hanging = 0;
        var lookups = new NameLookups(host =>
        {
            Assert.False(Thread.CurrentThread.IsThreadPoolThread);
            if (host != "quick")
            {
                Assert.InRange(Interlocked.Increment(ref hanging), 1, NameLookups.ServiceLookupsMax);
                answers.Wait(Patience);
                Interlocked.Decrement(ref hanging);
            }

            return [IPAddress.Loopback];
        });
        using HttpRequestMessage slow = new(),
            other = new();
        NameLookups.Stamp(slow, "slow");
        NameLookups.Stamp(other, "other");

        var waiting = Task.WhenAll(Enumerable.Range(0, Names).Select(i => lookups.FindAsync($"h{i}", slow, Patience)));
        Assert.Single(await lookups.FindAsync("quick", other, Patience));

        Assert.False(waiting.IsCompleted);
        answers.Set();
        await waiting;
    }

    [Fact]
    public async Task The_next_address_of_a_name_is_tried()
    {
        await using var backend = await TestBackend.StartAsync("a");
        using var handler = new SocketsHttpHandler { UseProxy = false };
        new InstanceSockets(TestAdmission.Create(), 10)
        {
            Lookups = new(static host =>
                host == "two.test"
                    ? [IPAddress.IPv6Loopback, IPAddress.Loopback]
                    : throw new SocketException((int)SocketError.HostNotFound)
            ),
        }.Serve(handler);
        using var http = new HttpClient(handler);

        var answer = await http.GetStringAsync($"http://two.test:{backend.Url.Port}/", Patience);

        Assert.StartsWith("a GET", answer, StringComparison.Ordinal);
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync("http://none.test/", Patience));
    }
}
