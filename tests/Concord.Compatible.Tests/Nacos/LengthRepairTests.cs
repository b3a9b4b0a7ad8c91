using System.IO.Pipelines;
using System.Net.Sockets;
using System.Text;
using Concord.Http;

namespace Concord.Tests.Compatible;

public sealed class LengthRepairTests
{
    [Theory]
    [InlineData("POST / HTTP/1.0\r\nA: b\r\n\r\nnext", "POST / HTTP/1.0\r\nContent-Length: 0\r\nA: b\r\n\r\nnext")]
    [InlineData("PUT / HTTP/1.0\n\n", "PUT / HTTP/1.0\nContent-Length: 0\r\n\n")]
    [InlineData("POST / HTTP/1.0\r\ncontent-length: 1\r\n\r\na", null)]
    [InlineData("POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", null)]
    [InlineData("POST / HTTP/1.1\r\n\r\n", null)]
    [InlineData("GET / HTTP/1.0\r\n\r\n", null)]
    [InlineData("POST / HTTP/1.0\r\nA:", null)]
    public async Task Only_a_request_without_a_length_gets_one_however_it_is_split(string sent, string? repaired)
    {
        var (bytes, stop) = (Encoding.ASCII.GetBytes(sent), TestContext.Current.CancellationToken);
        for (var split = 0; split <= bytes.Length; split++)
        {
            var pipe = new Pipe(new(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
            using var text = new StreamReader(new LengthRepair(new Transport(pipe.Reader, pipe.Writer)).AsStream());
            var reading = text.ReadToEndAsync(stop);

            await pipe.Writer.WriteAsync(bytes.AsMemory(..split), stop);
            await pipe.Writer.WriteAsync(bytes.AsMemory(split..), stop);
            await pipe.Writer.CompleteAsync();

            Assert.Equal(repaired ?? sent, await reading);
        }
    }

    [Fact]
    public async Task A_registration_as_nginx_forwards_it_is_accepted()
    {
        await using var host = await AdapterHost.StartAsync();
        var stop = TestContext.Current.CancellationToken;
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", host.Url("nacos").Port, stop);
        using var answer = new StreamReader(client.GetStream());
        var head =
            "POST /nacos/v1/ns/instance?serviceName=a&ip=127.0.0.1&port=80 HTTP/1.0\r\n"
            + $"Host: 127.0.0.1\r\nConnection: close\r\nCookie: {new string('a', 2 * ShortReads.NewBytesMax)}\r\n\r\n";

        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(head), stop);

        Assert.Equal("HTTP/1.1 200 OK", await answer.ReadLineAsync(stop));
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
