using System.Net;
using Concord.Admission;
using Concord.Agent;
using Concord.Agent.Forwarding;
using Concord.Client;
using Concord.Client.Connection;
using Concord.Tests.Auth;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Tests.Agent;

/// <summary>Which calls an agent passes on to the servers, and what it answers to the others.</summary>
public sealed class ServerCallsTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_agent_says_that_it_serves_no_keys_and_goes_on_with_what_it_serves()
    {
        var folder = Directory.CreateTempSubdirectory("concord-agent-");
        await using var server = await AuthServer.StartAsync();
        await using (var agent = await StartAgentAsync(server, folder))
        {
            await using var client = new ConcordClient(
                new ConcordClientOptions { Endpoints = [new($"http://{agent.Address}")] }
            );

            foreach (
                var call in (Func<Task>[])
                    [
                        () => client.Kv.PutAsync("a", "1", cancellationToken: Stop),
                        () => client.Maintenance.StatusAsync(new(), cancellationToken: Stop).ResponseAsync,
                        () => client.Auth.UserListAsync(new(), cancellationToken: Stop).ResponseAsync,
                    ]
            )
            {
                var error = await Assert.ThrowsAsync<ConcordServerException>(call);
                Assert.Equal(("not_served", false), (error.Code, error.IsTransient));
                Assert.StartsWith("An agent answers here", error.Message, StringComparison.Ordinal);
            }

            Assert.Empty(await client.Configs.ListApplicationsAsync(Stop));

            // A gateway adds this header.
            var forwarded = await Assert.ThrowsAsync<ConcordServerException>(() =>
                new Protocol.V1.Configs.ConfigsClient(client.Invoker)
                    .ListApplicationsAsync(new(), new() { { "x-forwarded-for", "192.0.2.7" } }, null, Stop)
                    .ResponseAsync
            );
            Assert.Contains("no proxy", forwarded.Message, StringComparison.Ordinal);
        }

        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_subscription_reaches_a_server_whose_calls_for_configurations_wait()
    {
        var folder = Directory.CreateTempSubdirectory("concord-agent-");
        await using var server = await AuthServer.StartAsync();
        var reads = server.Server.Services.GetRequiredService<AdmissionControl>().Scheduler(WorkClass.ConfigRead);
        for (var i = 0; i < reads.Class.Concurrency; i++)
        {
            await reads.OccupyAsync("others", Stop);
        }

        await using (var agent = await StartAgentAsync(server, folder))
        {
            using var channel = GrpcChannel.ForAddress($"http://{agent.Address}");

            // On a very busy machine, the server may really be too slow for some attempts.
            var code = CallErrors.ServersAway;
            for (var attempt = 0; attempt < 30 && code == CallErrors.ServersAway; attempt++)
            {
                code = await RefusalOfMissingViewAsync(channel);
            }

            Assert.Equal("unknown_application", code);
        }

        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_process_with_too_many_watches_is_refused_and_leaves_room_for_others()
    {
        var folder = Directory.CreateTempSubdirectory("concord-agent-");
        await using var server = await AuthServer.StartAsync();
        await using (var agent = await StartAgentAsync(server, folder, callBytesMax: 300 << 10))
        {
            using var greedy = GrpcChannel.ForAddress($"http://{agent.Address}");
            using var other = GrpcChannel.ForAddress($"http://{agent.Address}");
            using var first = Watch(greedy, "orders");
            Assert.True(await first.ResponseStream.MoveNext(Stop));
            using var second = Watch(greedy, "orders");
            Assert.True(await second.ResponseStream.MoveNext(Stop));

            using var third = Watch(greedy, "orders");
            var error = await Assert.ThrowsAsync<RpcException>(() => third.ResponseStream.MoveNext(Stop));
            Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);

            using var ofOther = Watch(other, "orders");
            Assert.True(await ofOther.ResponseStream.MoveNext(Stop));
        }

        folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_long_request_counts_until_its_call_ends()
    {
        var room = new CallBudget(TestAdmission.Create(), 4 * CallBudget.CallBytes);
        const int Longest = (CallBudget.CallBytes + CallBudget.IncludedBytes) / CallBudget.RequestCopies;

        await ReadAsync(Longest);
        await Assert.ThrowsAsync<RpcException>(() => ReadAsync(Longest + 1));
        await ReadAsync(Longest);

        async Task ReadAsync(int bytes)
        {
            var http = new Microsoft.AspNetCore.Http.DefaultHttpContext();
            (http.Connection.Id, http.Request.Body) = ("one", new MemoryStream(new byte[bytes]));
            await room.ServeAsync(http, async call => await call.Request.BodyReader.ReadAtLeastAsync(bytes, Stop));
            Assert.False(http.Response.Headers.ContainsKey("grpc-status"));
        }
    }

    [Fact]
    public async Task Views_and_answers_count_for_their_calls()
    {
        var folder = Directory.CreateTempSubdirectory("concord-agent-");
        await using var server = await AuthServer.StartAsync();
        await using (var agent = await StartAgentAsync(server, folder, callBytesMax: 16 * CallBudget.CallBytes))
        {
            // A call that has ended may still count for a moment, so these use the agent's own client.
            var servers = agent.Services.GetRequiredService<ConcordClient>().Invoker;
            for (var i = 0; i < 300; i++)
            {
                var instance = new Concord.Protocol.V1.InstanceRegistration
                {
                    Service = "orders",
                    Id = $"i{i}",
                    Persistent = true,
                    Endpoints =
                    {
                        new Concord.Protocol.V1.ServiceEndpoint
                        {
                            Scheme = "http",
                            Host = "host",
                            Port = 80,
                        },
                    },
                    Metadata = { ["text"] = new string('x', 400) },
                };
                await new Concord.Protocol.V1.Registry.RegistryClient(servers).RegisterInstanceAsync(
                    new() { Instance = instance },
                    cancellationToken: Stop
                );
            }

            using var channel = GrpcChannel.ForAddress($"http://{agent.Address}");
            using var watch = Watch(channel, "orders");
            var error = await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext(Stop));
            Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);

            using var list = new Concord.Protocol.V1.Registry.RegistryClient(channel).ListServiceInstancesAsync(
                new() { Filter = new() { Service = "orders" } },
                cancellationToken: Stop
            );
            error = await Assert.ThrowsAsync<RpcException>(() => list.ResponseAsync);
            Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);

            using var small = Watch(channel, "billing");
            Assert.True(await small.ResponseStream.MoveNext(Stop));
        }

        folder.Delete(recursive: true);
    }

    /// <summary>A refusal would tell the process that nothing has changed.</summary>
    [Fact]
    public async Task A_write_whose_answer_has_no_room_is_reset_instead_of_refused()
    {
        var folder = Directory.CreateTempSubdirectory("concord-agent-");
        await using var server = await AuthServer.StartAsync();
        await using (var agent = await StartAgentAsync(server, folder, callBytesMax: 16 * CallBudget.CallBytes))
        {
            using var toServer = GrpcChannel.ForAddress(server.Url);
            using var toAgent = GrpcChannel.ForAddress($"http://{agent.Address}");
            var direct = new Concord.Protocol.V1.Configs.ConfigsClient(toServer);
            Concord.Protocol.V1.ConfigurationId id = new()
            {
                Application = "orders",
                Environment = "dev",
                Name = "main",
            };
            var text = string.Concat(Enumerable.Range(0, 200).Select(static i => $"k{i}={new string('x', 1000)}\n"));
            await direct.PutDraftAsync(
                new()
                {
                    Id = id,
                    Author = "me",
                    Document = new() { Format = Concord.Protocol.V1.Format.Properties, Content = text },
                },
                cancellationToken: Stop
            );

            using var edit = new Concord.Protocol.V1.Configs.ConfigsClient(toAgent).EditDraftAsync(
                new()
                {
                    Id = id,
                    Author = "me",
                    Set = { ["added"] = "yes" },
                },
                cancellationToken: Stop
            );

            var error = await Assert.ThrowsAsync<RpcException>(() => edit.ResponseAsync);
            Assert.Equal(StatusCode.Internal, error.StatusCode);
            var stored = await direct.GetConfigurationAsync(new() { Id = id }, cancellationToken: Stop);
            Assert.Contains("added", stored.Draft.Document.Content, StringComparison.Ordinal);
        }

        folder.Delete(recursive: true);
    }

    private static AsyncServerStreamingCall<Concord.Protocol.V1.WatchServicesResponse> Watch(
        GrpcChannel channel,
        string service
    ) =>
        new Concord.Protocol.V1.Registry.RegistryClient(channel).Watch(
            new() { Filter = new() { Service = service } },
            cancellationToken: Stop
        );

    private static async Task<string> RefusalOfMissingViewAsync(GrpcChannel channel)
    {
        using var call = new Concord.Protocol.V1.Configs.ConfigsClient(channel).Watch(cancellationToken: Stop);
        Concord.Protocol.V1.ViewId view = new() { Application = "orders", Environment = "dev" };
        try
        {
            await call.RequestStream.WriteAsync(
                new()
                {
                    Subscribe = new() { Subscription = 1, View = view },
                },
                Stop
            );
            Assert.True(await call.ResponseStream.MoveNext(Stop));
            return call.ResponseStream.Current.Refusal.Error.Code;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.Unavailable)
        {
            return CallErrors.ServersAway;
        }
    }

    private static Task<AgentProcess> StartAgentAsync(
        AuthServer server,
        DirectoryInfo folder,
        long callBytesMax = 1 << 30
    ) =>
        AgentProcess.StartAsync(
            new()
            {
                Name = "a",
                Endpoints = [new(server.Url)],
                Listen = new(IPAddress.Loopback, 0),
                GossipListen = new(IPAddress.Loopback, 0),
                DataDir = folder.FullName,
                CallBytesMax = callBytesMax,
            },
            NullLoggerFactory.Instance,
            Stop
        );
}
