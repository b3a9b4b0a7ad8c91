using System.Net.WebSockets;
using System.Text;
using Concord.Admission;
using Concord.Protocol.Etcd;
using Concord.Tests.Tls;
using Google.Protobuf;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Hosting;

public sealed class ParsingTurnTests
{
    private static readonly string ManyObjects =
        $$"""{"unknown":[{{string.Join(',', Enumerable.Repeat("{}", 500))}}]}""";

    [Theory]
    [InlineData("/v3/kv/txn")]
    [InlineData("/v3/lease/keepalive")]
    public Task Json_with_many_objects_waits_for_its_turn(string path) =>
        AssertWaitsAsync(async http =>
        {
            using var body = new StringContent(ManyObjects);
            using var answer = await http.PostAsync(path, body, TlsServer.Patience);
            return answer.IsSuccessStatusCode;
        });

    [Fact]
    public Task A_message_of_a_web_socket_with_many_objects_waits_for_its_turn() =>
        AssertWaitsAsync(async http =>
        {
            using var socket = new ClientWebSocket();
            var url = new UriBuilder(http.BaseAddress!) { Scheme = "wss", Path = "/v3/lease/keepalive" }.Uri;
            var patience = TlsServer.Patience;
            await socket.ConnectAsync(url, http, patience);
            await socket.SendAsync(Encoding.UTF8.GetBytes(ManyObjects), WebSocketMessageType.Text, true, patience);
            return (await socket.ReceiveAsync(new byte[4096].AsMemory(), patience)).Count > 0;
        });

    [Fact]
    public Task A_long_message_of_grpc_waits_for_its_turn() =>
        AssertWaitsAsync(async http =>
        {
            using var channel = GrpcChannel.ForAddress(http.BaseAddress!, new() { HttpClient = http });
            var put = new PutRequest { Key = ByteString.CopyFrom(1), Value = ByteString.CopyFrom(new byte[20_000]) };
            var answer = await new KV.KVClient(channel).PutAsync(put, cancellationToken: TlsServer.Patience);
            return answer.Header.Revision > 0;
        });

    private static async Task AssertWaitsAsync(Func<HttpClient, Task<bool>> call)
    {
        using var authority = new TestAuthority();
        var own = authority.Issue("server");
        await using var server = await TlsServer.StartAsync(new() { CertFile = own.File, KeyFile = own.KeyFile });
        using var http = server.Client(authority);
        var places = server.Server.Services.GetRequiredService<AdmissionControl>().Scheduler(WorkClass.Parsing);

        Assert.True(await places.AssertQueuesAsync(() => call(http)));
    }
}
