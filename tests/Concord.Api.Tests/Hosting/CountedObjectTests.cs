using System.Net.WebSockets;
using System.Text;
using Concord.Admission;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Protocol.Etcd;
using Concord.Tests.Auth;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using V1 = Concord.Protocol.V1;

namespace Concord.Tests.Hosting;

/// <summary>A call counts the objects that it keeps. They can be far larger than its request.</summary>
public sealed class CountedObjectTests
{
    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_request_of_a_stream_counts_with_its_packed_numbers()
    {
        await using var server = await StartAsync();
        var create = new WatchCreateRequest
        {
            Key = ByteString.CopyFromUtf8("a"),
            Filters = { new WatchCreateRequest.Types.FilterType[10_000] },
        };
        using var watch = new Watch.WatchClient(server.Anonymous).Watch(cancellationToken: _cancellation);

        await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, _cancellation);

        await RefusedAsync(() => watch.ResponseStream.MoveNext(_cancellation));
    }

    [Fact]
    public async Task A_short_transaction_counts_with_its_operations()
    {
        await using var server = await StartAsync();
        var read = new RequestOp
        {
            RequestRange = new() { Key = ByteString.CopyFromUtf8("a"), CountOnly = true },
        };
        var inner = new RequestOp { RequestTxn = new() { Failure = { Enumerable.Repeat(read, 30) } } };
        var request = new TxnRequest { Failure = { Enumerable.Repeat(inner, 30) } };

        await RefusedAsync(() =>
            server.Kv(server.Anonymous).TxnAsync(request, cancellationToken: _cancellation).ResponseAsync
        );
    }

    [Fact]
    public async Task A_message_of_a_web_socket_counts_with_its_objects()
    {
        await using var server = await StartAsync(left: 400_000);
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new($"ws://{server.Server.ClientUrls[0].Authority}/v3/kv/txn"), _cancellation);
        var request = Encoding.UTF8.GetBytes($"{{\"x\":[{string.Join(',', Enumerable.Repeat("{}", 3000))}]}}");

        await socket.SendAsync(request, WebSocketMessageType.Text, endOfMessage: true, _cancellation);

        var answer = new byte[1000];
        var part = await socket.ReceiveAsync(answer, _cancellation);
        Assert.Contains("too many requests", Encoding.UTF8.GetString(answer, 0, part.Count), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_registration_stream_counts_the_names_of_its_instances()
    {
        await using var server = await StartAsync();
        using var stream = new V1.Registry.RegistryClient(server.Anonymous).Register(cancellationToken: _cancellation);
        V1.ErrorDetail? refusal = null;

        for (var i = 0; i < 200 && refusal is null; i++)
        {
            var instance = new V1.InstanceRegistration { Service = "a", Id = $"{i}".PadRight(250, 'x') };
            var put = new V1.RegisterRequest
            {
                Put = new() { Instance = instance, TtlSeconds = 3600 },
            };
            await stream.RequestStream.WriteAsync(put, _cancellation);
            Assert.True(await stream.ResponseStream.MoveNext(_cancellation));
            refusal = stream.ResponseStream.Current.Refused;
        }

        Assert.Equal("too_many_requests", refusal?.Code);
    }

    [Fact]
    public async Task The_requests_behind_a_parsed_one_go_on_counting()
    {
        const int Bytes = 500_000;
        var memory = new MemoryBudget(10 * Bytes);
        using var share = new RequestMemory(memory, "here");
        var pipe = new System.IO.Pipelines.Pipe(new(pauseWriterThreshold: 0));
        await pipe.Writer.WriteAsync(new byte[Bytes], _cancellation);
        var http = new Microsoft.AspNetCore.Http.DefaultHttpContext();
        http.Features.Set<Microsoft.AspNetCore.Http.Features.IRequestBodyPipeFeature>(new Body(pipe.Reader));
        http.Features.Set(share);
        share.Count(http, isGrpc: true);
        var read = await http.Request.BodyReader.ReadAsync(_cancellation);
        http.Request.BodyReader.AdvanceTo(read.Buffer.GetPosition(LeanCall.PrefixBytes));

        GrpcCharges.ChargeMessage(http, 0);

        Assert.True(memory.Used > Bytes);
    }

    [Fact]
    public async Task A_read_that_gets_its_turn_after_the_end_of_its_call_passes_the_turn_on()
    {
        var turns = TestAdmission.Scheduler(1);
        await turns.OccupyAsync("other", _cancellation);
        var share = new RequestMemory(new MemoryBudget(1 << 20), "here");
        var http = new Microsoft.AspNetCore.Http.DefaultHttpContext();
        http.Request.Body = new MemoryStream([1, 0, 0, 0, 1, 0]);
        share.Count(http, isGrpc: true, turns);
        var read = http.Request.BodyReader.ReadAsync(_cancellation).AsTask();

        share.Dispose();
        turns.Vacate();

        await Assert.ThrowsAsync<OperationCanceledException>(() => read);
        Assert.True(turns.OccupyAsync("other", _cancellation).IsCompletedSuccessfully);
    }

    private static async Task RefusedAsync(Func<Task> call) =>
        Assert.Equal("etcdserver: too many requests", (await Assert.ThrowsAsync<RpcException>(call)).Status.Detail);

    /// <summary>Starts a server that has room for a call and a short message.</summary>
    private static async Task<AuthServer> StartAsync(long left = 80_000)
    {
        var server = await AuthServer.StartAsync();
        var memory = server.Server.Services.GetRequiredService<MemoryBudget>();
        for (var i = 0; memory.Limit - memory.Used > left; i++)
        {
            var free = memory.Limit - memory.Used;
            Assert.True(memory.TryTake($"{i}", Math.Min(free / 2, free - left)));
        }

        return server;
    }

    private sealed record Body(System.IO.Pipelines.PipeReader Reader)
        : Microsoft.AspNetCore.Http.Features.IRequestBodyPipeFeature;
}
