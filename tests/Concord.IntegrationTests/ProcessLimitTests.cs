using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.IntegrationTests;

/// <summary>Servers with too few resources for their clients. They continue, or they end and say why.</summary>
[SystemTest]
public sealed class ProcessLimitTests
{
    private const int Descriptors = 600;

    [Fact]
    public async Task More_silent_connections_than_descriptors_keep_no_snapshot_from_being_made()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "limits are set by the shell");
        using var folder = new TemporaryFolder();
        var limited = new MemberSite("127.0.0.1", ["/bin/sh", "-c", $"ulimit -n {Descriptors} && exec \"$0\" \"$@\""]);
        await using var server = await ServerProcess.StartAsync(limited, folder["data"], 0, "--snapshot-count", "50");
        await PutAsync(server, 0);

        var silent = new List<Socket>();
        for (var i = 0; i < Descriptors + 100; i++)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            silent.Add(socket);
            try
            {
                await socket.ConnectAsync(IPAddress.Loopback, server.Port, TestContext.Current.CancellationToken);
            }
            catch (SocketException)
            {
                // The server has refused the connection, as the test expects.
            }
        }

        await server.Process.WaitForLineAsync(line => line.Contains("Refused a connection", StringComparison.Ordinal));
        for (var i = 1; i < 200; i++)
        {
            await PutAsync(server, i);
        }

        await server.Process.WaitForLineAsync(line => line.Contains("Snapshot at entry", StringComparison.Ordinal));
        await PutAsync(server, 200);
        silent.ForEach(socket => socket.Dispose());
    }

    [Fact]
    public async Task The_console_takes_no_memory_until_somebody_opens_it()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the loaded files are read from /proc");
        var stop = TestContext.Current.CancellationToken;
        using var folder = new TemporaryFolder();
        await using var server = await ServerProcess.StartAsync(folder["data"], 0);
        await PutAsync(server, 0);
        var maps = $"/proc/{server.Process.Id}/maps";
        var before = await File.ReadAllTextAsync(maps, stop);

        using var http = new HttpClient { BaseAddress = new(server.Address) };
        await http.GetStringAsync("/console/", stop);

        var after = await File.ReadAllTextAsync(maps, stop);
        foreach (var assembly in new[] { "/Concord.Console.dll", "/Microsoft.AspNetCore.Components.dll" })
        {
            Assert.DoesNotContain(assembly, before, StringComparison.Ordinal);
            Assert.Contains(assembly, after, StringComparison.Ordinal);
        }
    }

    [Fact]
    [LongTest("the server waits for a quiet minute")]
    public async Task A_quiet_server_returns_the_memory_of_its_compacted_history()
    {
        var stop = TestContext.Current.CancellationToken;
        using var folder = new TemporaryFolder();

        // By default, the history would move to the disk before it makes a peak.
        string[] flags = ["--snapshot-count", "100", "--history-memory-bytes=-1"];
        await using var server = await ServerProcess.StartAsync(folder["data"], 0, flags);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("a"), Value = ByteString.CopyFrom(new byte[50_000]) };
        var revision = 0L;
        for (var i = 0; i < 6000; i++)
        {
            revision = (await server.KV.PutAsync(put, cancellationToken: stop)).Header.Revision;
        }

        using var process = Process.GetProcessById(server.Process.Id);
        var peak = process.WorkingSet64;
        await server.KV.CompactAsync(new() { Revision = revision }, cancellationToken: stop);
        await server.Process.WaitForLineAsync(
            static line => line.Contains("Returned unused memory", StringComparison.Ordinal),
            TimeSpan.FromMinutes(5)
        );

        process.Refresh();
        Assert.InRange(process.WorkingSet64, 1, peak - 150_000_000);
        var read = await server.KV.RangeAsync(new() { Key = put.Key }, cancellationToken: stop);
        Assert.Equal(put.Value, Assert.Single(read.Kvs).Value);
    }

    [Fact]
    public async Task Without_memory_it_ends_with_its_exit_code_and_says_why()
    {
        using var folder = new TemporaryFolder();
        await using var process = TestProcess.Start(
            Built.Server,
            ["--data-dir", folder["data"], "--listen-client-urls", "http://127.0.0.1:0", "--quota-backend-bytes", "-1"],
            new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x6000000" }
        );
        var url = await AddressAsync(process);
        using var retries = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var i = 0; i < 1000 && !process.HasExited; i++)
        {
            try
            {
                await PutMegabyteAsync(url, i);
            }
            catch (RpcException)
            {
                // The server closes the connection first, but that frees none of the data.
                await retries.WaitForNextTickAsync(TestContext.Current.CancellationToken);
            }
        }

        await process.WaitForExitAsync();
        Assert.Contains("its memory is used up", process.Output, StringComparison.Ordinal);
        Assert.Equal(8, process.ExitCode);
    }

    [Fact]
    public async Task Clients_that_would_use_up_the_memory_together_are_closed_and_it_goes_on()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "the clients need several loopback addresses");
        using var folder = new TemporaryFolder();
        await using var process = TestProcess.Start(
            Built.Server,
            ["--data-dir", folder["data"], "--listen-client-urls", "http://127.0.0.1:0", "--quota-backend-bytes", "-1"],
            new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x10000000" }
        );
        var url = await AddressAsync(process);
        for (var i = 0; i < 172; i++)
        {
            await PutMegabyteAsync(url, i);
        }

        // Each client begins a request and does not end it. All of them stay within the limit of their address.
        var begun = Encoding.ASCII.GetBytes(
            "POST /v3/kv/put HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n"
                + $"Content-Length: 100000\r\nFiller: {new string('a', 20_000)}\r\n"
        );
        var clients = new List<Socket>();
        for (var i = 0; i < 2000 && !process.HasExited; i++)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            clients.Add(socket);
            socket.Bind(new IPEndPoint(new IPAddress([127, 0, 1, (byte)(1 + (i % 20))]), 0));
            try
            {
                await socket.ConnectAsync(IPAddress.Loopback, new Uri(url).Port, TestContext.Current.CancellationToken);
                await socket.SendAsync(begun, TestContext.Current.CancellationToken);
            }
            catch (SocketException)
            {
                // The server has refused the connection.
            }
        }

        await process.WaitForLineAsync(line => line.Contains("among the busiest clients", StringComparison.Ordinal));
        clients.ForEach(socket => socket.Dispose());
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(url);
        Assert.Equal(
            1,
            (await new KV.KVClient(channel).RangeAsync(new() { Key = ByteString.CopyFromUtf8("1") })).Count
        );
    }

    /// <summary>Each request is refused or gets its whole response. Large values make much garbage as JSON.</summary>
    [Fact]
    public async Task Many_large_answers_in_json_do_not_end_it()
    {
        var stop = TestContext.Current.CancellationToken;
        using var folder = new TemporaryFolder();
        await using var process = TestProcess.Start(
            Built.Server,
            ["--data-dir", folder["data"], "--listen-client-urls", "http://127.0.0.1:0"],
            new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x10000000" }
        );
        var url = await AddressAsync(process);
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(url);
        var kv = new KV.KVClient(channel);
        for (var i = 0; i < 20; i++)
        {
            await PutMegabyteAsync(url, i);
        }

        using var http = new HttpClient { BaseAddress = new(url) };
        var complete = 0;
        await Task.WhenAll(Enumerable.Range(0, 50).Select(_ => ReadAllAsync()));
        Assert.Equal(1, (await kv.RangeAsync(new() { Key = ByteString.CopyFromUtf8("1") })).Count);

        async Task ReadAllAsync()
        {
            using var retries = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
            while (Volatile.Read(ref complete) < 30)
            {
                // The range from "\0" to "\0" contains all keys.
                using var request = new HttpRequestMessage(HttpMethod.Post, "/v3/kv/range");
                request.Content = new StringContent("""{"key":"AA==","range_end":"AA=="}""");
                using var response = await http.SendAsync(request, stop);
                var body = await response.Content.ReadAsByteArrayAsync(stop);
                if (response.StatusCode == HttpStatusCode.TooManyRequests)
                {
                    await retries.WaitForNextTickAsync(stop);
                    continue;
                }

                Assert.EndsWith("\"count\": \"20\" }", Encoding.UTF8.GetString(body[^50..]), StringComparison.Ordinal);
                Interlocked.Increment(ref complete);
            }
        }
    }

    [Theory]
    [InlineData("fault", 5, "Please report it")]
    [InlineData("memory in a task", 8, "its memory is used up")]
    [InlineData("memory", 8, "its memory is used up")]
    public async Task A_thread_that_fails_ends_it_with_an_exit_code_that_says_why(string fault, int code, string words)
    {
        using var folder = new TemporaryFolder();
        await using var process = TestProcess.Start(
            Built.Server,
            ["--data-dir", folder["data"], "--listen-client-urls", "http://127.0.0.1:0"],
            new Dictionary<string, string> { ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location }
        );
        await AddressAsync(process);

        await process.TellAsync(fault);

        await process.WaitForExitAsync();
        Assert.Contains(words, process.Output, StringComparison.Ordinal);
        Assert.Equal(code, process.ExitCode);
    }

    [Theory]
    [InlineData("agent")]
    [InlineData("gateway")]
    public async Task The_other_programs_also_end_when_their_memory_is_used_up(string name)
    {
        using var folder = new TemporaryFolder();
        using var server = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        server.Start();
        string[] own =
            name == "agent"
                ? ["--listen=127.0.0.1:0", "--gossip-listen=127.0.0.1:0", "--data-dir"]
                : ["--listen-urls=http://127.0.0.1:0", "--listen-admin-url=http://127.0.0.1:0", "--cache-dir"];
        await using var process = TestProcess.Start(
            name == "agent" ? Built.Agent : Built.Gateway,
            [.. own, folder["data"], "--endpoints", $"http://{server.LocalEndpoint}"],
            new Dictionary<string, string> { ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location }
        );
        await process.WaitForLineAsync(static line => line.Contains("http:", StringComparison.Ordinal));

        await process.TellAsync("memory");

        await process.WaitForExitAsync();
        Assert.Contains($"concord-{name} ends with exit code 8", process.Output, StringComparison.Ordinal);
        Assert.Equal(8, process.ExitCode);
    }

    private static async Task<string> AddressAsync(TestProcess process)
    {
        var line = await process.WaitForLineAsync(line =>
            line.Contains("Serving clients on", StringComparison.Ordinal)
        );
        return line[line.IndexOf("http://", StringComparison.Ordinal)..].Trim();
    }

    private static async Task PutMegabyteAsync(string url, int i)
    {
        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(url);
        await new KV.KVClient(channel).PutAsync(
            new PutRequest { Key = ByteString.CopyFromUtf8($"{i}"), Value = ByteString.CopyFrom(new byte[1_000_000]) }
        );
    }

    private static async Task PutAsync(ServerProcess server, int i) =>
        await server.KV.PutAsync(
            new PutRequest { Key = ByteString.CopyFromUtf8($"{i}"), Value = ByteString.CopyFromUtf8("1") }
        );
}
