using System.Text;
using Concord.Mvcc;
using Concord.Tests.Cli;
using Concord.Tests.Redis;

namespace Concord.Tests.Configs;

/// <summary>
/// People delete all keys to begin again, with <c>etcdctl del --prefix ""</c> for example. The releases that follow
/// have the numbers of those that were deleted, and must not get their contents.
/// </summary>
public sealed class DeletedReleasesTests
{
    [Fact]
    public async Task Nobody_reads_what_was_deleted()
    {
        await using var server = await RedisPortServer.StartAsync();
        using var redis = await server.ConnectAsync();
        var cli = new CliStart { Endpoint = server.Server.ClientUrls[0].ToString() };
        foreach (var time in (string[])["first", "second"])
        {
            for (var release = 1; release <= 3; release++)
            {
                await server.ReleaseAsync("orders/default", $"a={time}{release}\n{time}=1");
                Assert.Contains(
                    $"{time}{release}\r\n",
                    await redis.AskAsync("HGETALL orders"),
                    StringComparison.Ordinal
                );
                var shown = (await cli.RunAsync("config", "get", "orders/default")).Out;
                Assert.Contains($"{time}{release}", shown, StringComparison.Ordinal);
            }

            await server.Server.Replica.ProposeAsync(
                new WriteCommand(new DeleteOperation(KeyRange.Prefix(Encoding.UTF8.GetBytes("/concord/config/")))),
                default
            );
            Assert.Equal("*0\r\n", await redis.AskAsync("HGETALL orders"));
        }
    }
}
