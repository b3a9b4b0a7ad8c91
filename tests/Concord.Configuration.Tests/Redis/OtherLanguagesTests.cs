using System.Diagnostics;
using System.Globalization;
using Concord.Tests.Client;
using Concord.Tests.Rules;

namespace Concord.Tests.Redis;

/// <summary>
/// Services in other languages, written as for Redis. They read their settings, share a pool of connections, subscribe
/// to keyspace notifications, and keep copies that must not outlive a release. Their code is in <c>Clients/</c>.
/// </summary>
[SystemTest]
public sealed class OtherLanguagesTests
{
    private const string DebianPython = "/usr/bin/python3";

    [Theory]
    [InlineData(
        "python3-redis.py",
        DebianPython,
        "/usr/lib/python3/dist-packages/redis",
        "apt-get install python3-redis"
    )]
    [InlineData("redis-py.py", "python3", "python/redis", "pip install --target artifacts/clients/python 'redis>=8'")]
    [InlineData("ioredis.js", "node", "node_modules/ioredis", "npm install --prefix artifacts/clients ioredis")]
    [InlineData("node-redis.js", "node", "node_modules/redis", "npm install --prefix artifacts/clients redis")]
    public async Task A_service_reads_its_settings_and_hears_of_releases(
        string script,
        string program,
        string library,
        string install
    )
    {
        Assert.SkipUnless(
            Programs.Has(program) && Directory.Exists(Path.Combine(ClientsFolder, library)),
            $"{library} not found: {install}"
        );
        await using var server = await StartAsync();
        var start = new ProcessStartInfo(
            program,
            [Repository.PathOf($"tests/Concord.Configuration.Tests/Redis/Clients/{script}"), Port(server)]
        );
        start.Environment["NODE_PATH"] = Path.Combine(ClientsFolder, "node_modules");
        if (program != DebianPython)
        {
            start.Environment["PYTHONPATH"] = Path.Combine(ClientsFolder, "python");
        }

        using var service = new Conversation(start);
        await service.HearsAsync("settings Greeting=hello Pricing:Discount=0.25");
        await service.HearsAsync("pool 200 hello");
        await service.HearsAsync("copy hello kept");
        await service.HearsAsync("ready");
        await server.ReleaseAsync("orders/prod", "Greeting=hi");
        await service.HearsAsync("told __keyspace@0__:orders/prod hset");
        await service.HearsAsync("now hi");
    }

    [Fact]
    public async Task Redis_cli_does_so_too()
    {
        Programs.Require("redis-cli", "redis-tools");
        await using var server = await StartAsync();
        using var channels = new Conversation(
            new("redis-cli", ["-p", Port(server), "PSUBSCRIBE", "__keyspace@0__:orders*"])
        );
        await channels.HearsAsync("psubscribe", "__keyspace@0__:orders*", "1");
        using var client = new Conversation(new("redis-cli", ["-p", Port(server), "-3", "--show-pushes", "yes"]));
        client.Say("HGETALL orders/prod");
        await client.HearsAsync("Greeting hello", "Pricing:Discount 0.25");
        client.Say("CLIENT TRACKING ON");
        await client.HearsAsync("OK");
        client.Say("HGET orders/prod Greeting");
        await client.HearsAsync("hello");

        await server.ReleaseAsync("orders/prod", "Greeting=hi");
        await channels.HearsAsync("pmessage", "__keyspace@0__:orders*", "__keyspace@0__:orders/prod", "hset");

        // The client shows the server's push messages only when it reads the next answer.
        string line;
        do
        {
            client.Say("PING");
            line = await client.NextAsync();
        } while (line == "PONG");
        Assert.Contains("invalidate", line, StringComparison.Ordinal);
    }

    private static string ClientsFolder => Repository.PathOf("artifacts/clients");

    private static string Port(RedisPortServer server) => server.Url.Port.ToString(CultureInfo.InvariantCulture);

    private static async Task<RedisPortServer> StartAsync()
    {
        var server = await RedisPortServer.StartAsync();
        await server.ReleaseAsync("orders/default", "Greeting=hello");
        await server.ReleaseAsync("orders/prod", "Pricing.Discount=0.25");
        return server;
    }

    /// <summary>
    /// A program that reads and writes single lines. If a line is missing, its last output helps to find the reason.
    /// </summary>
    private sealed class Conversation : IDisposable
    {
        private readonly Process _process;

        public Conversation(ProcessStartInfo start)
        {
            start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
            _process = Process.Start(start)!;
        }

        public void Say(string line)
        {
            _process.StandardInput.WriteLine(line);
            _process.StandardInput.Flush();
        }

        public async Task HearsAsync(params string[] lines)
        {
            foreach (var line in lines)
            {
                Assert.Equal(line, await NextAsync());
            }
        }

        public async Task<string> NextAsync()
        {
            using var patience = new CancellationTokenSource(Wait.Bound);
            return await _process.StandardOutput.ReadLineAsync(patience.Token)
                ?? await _process.StandardError.ReadToEndAsync(patience.Token);
        }

        public void Dispose()
        {
            _process.Kill();
            _process.Dispose();
        }
    }
}
