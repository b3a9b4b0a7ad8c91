using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;

namespace Concord.Tests.Etcd;

public sealed class WatchChunkTests(EtcdServer server) : IClassFixture<EtcdServer>
{
    [Fact]
    public async Task Each_message_of_a_JSON_watch_is_one_HTTP_chunk()
    {
        const string Create = """{"create_request":{"key":"YQ=="}}""";
        var (url, cancellation) = (new Uri(server.Url), TestContext.Current.CancellationToken);
        using var client = new TcpClient();
        await client.ConnectAsync(url.Host, url.Port, cancellation);
        var request = $"POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: {Create.Length}\r\n\r\n{Create}";
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request), cancellation);
        using var response = new StreamReader(client.GetStream());
        while (await response.ReadLineAsync(cancellation) is { Length: > 0 })
        {
            // Skips the headers.
        }

        Assert.True((bool)(await ReadChunkAsync())["created"]!);
        foreach (var bytes in (int[])[1, 2_900, 2_900, 5_000, 50_000, 250_000])
        {
            await server.PutAsync("a", new('x', bytes));
            var value = (string)(await ReadChunkAsync())["events"]![0]!["kv"]!["value"]!;
            Assert.Equal(bytes, Convert.FromBase64String(value).Length);
        }

        async Task<JsonNode> ReadChunkAsync()
        {
            var length = Convert.ToInt32(await response.ReadLineAsync(cancellation), 16);
            var line = (await response.ReadLineAsync(cancellation))!;
            Assert.Equal(length, line.Length + 1);
            Assert.Equal("", await response.ReadLineAsync(cancellation));
            return JsonNode.Parse(line)!["result"]!;
        }
    }
}
