using System.Net.Sockets;
using System.Text;
using Concord.Tests.Auth;

namespace Concord.Tests.Redis;

public sealed class WebPageTests
{
    [Theory]
    [InlineData("POST / HTTP/1.1\r\n", "")]
    [InlineData("GET / HTTP/1.1\r\nHost: page.example\r\n", "-ERR wrong number of arguments for 'get' command\r\n")]
    public async Task Commands_in_a_request_of_a_browser_are_not_run(string head, string expected)
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var server = await AuthServer.StartAsync(static options =>
            options with
            {
                ListenRedisUrls = [new("redis://127.0.0.1:0")],
            }
        );
        using var client = new TcpClient();
        await client.ConnectAsync(server.Server.RedisUrls[0].Host, server.Server.RedisUrls[0].Port, cancellation);
        var stream = client.GetStream();

        await stream.WriteAsync(Encoding.UTF8.GetBytes($"{head}\r\nPING\r\nQUIT\r\n"), cancellation);

        using var answer = new StreamReader(stream);
        Assert.Equal(expected, await answer.ReadToEndAsync(cancellation));
    }
}
