using System.Buffers.Text;
using System.Net;
using System.Text;
using System.Threading.Channels;
using Concord.Api.Compatible.Nacos.Wire;
using Concord.Benchmarks.Http2;
using Google.Protobuf;

namespace Concord.Benchmarks.Fleet;

/// <summary>
/// Follows the settings through Concord's Nacos API, with the calls and frames of the Java client: after each notice
/// it listens, reads, and listens again. It registers on the same connection, where a real client has a second one.
/// </summary>
internal sealed class NacosInstance(FleetTarget target) : ConcordInstance(target)
{
    /// <summary>From the client port to that for Nacos' gRPC; see bench/fleet.sh.</summary>
    private const int PortOffset = 1020;
    private const int InstancesPerService = 5000;
    private const string Id = """ "dataId":"fleet.properties","group":"DEFAULT_GROUP","tenant":"prod" """;

    private static readonly TimeSpan HealthCheckInterval = TimeSpan.FromSeconds(5);

    private static int _instances;

    private readonly Channel<bool> _notices = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private readonly int _number = Interlocked.Increment(ref _instances);
    private string _md5 = "";

    protected override DnsEndPoint ListenerOf(DnsEndPoint member) => new(member.Host, member.Port + PortOffset);

    protected override async Task<StreamCall> SubscribeAsync(Http2Connection connection)
    {
        connection.ActAsJava();
        await CallAsync(connection, "ServerCheckRequest", "{}");
        return await OpenAsync(
            connection,
            "/BiRequestStream/requestBiStream",
            PayloadOf("ConnectionSetupRequest", """{"clientVersion":"Nacos-Java-Client:v2.5.1","abilityTable":{}}"""),
            (stream, message) =>
            {
                if (Payload.Parser.ParseFrom(message).Head.Type == "ConfigChangeNotifyRequest")
                {
                    stream.Send(PayloadOf("ConfigChangeNotifyResponse", """{"resultCode":200}"""));
                    _notices.Writer.TryWrite(true);
                }
            }
        );
    }

    protected override async Task StayRegisteredAsync(Http2Connection connection, Task subscription)
    {
        _notices.Writer.TryWrite(true);
        for (var notice = _notices.Reader.WaitToReadAsync().AsTask(); !subscription.IsCompleted; )
        {
            await Task.WhenAny(notice, subscription, Task.Delay(HealthCheckInterval));
            if (!_notices.Reader.TryRead(out _))
            {
                await CallAsync(connection, "HealthCheckRequest", "{}");
                continue;
            }

            while (await HasChangedAsync(connection))
            {
                Take((await CallAsync(connection, "ConfigQueryRequest", $"{{{Id}}}")).Span);
            }

            if (!IsUp)
            {
                await CallAsync(connection, "InstanceRequest", Registration());
            }

            (IsUp, notice) = (true, _notices.Reader.WaitToReadAsync().AsTask());
        }
    }

    private static ReadOnlySpan<byte> After(ReadOnlySpan<byte> json, ReadOnlySpan<byte> start) =>
        json[(json.IndexOf(start) + start.Length)..];

    private string Registration() =>
        $$"""
            {"namespace":"prod","groupName":"DEFAULT_GROUP","serviceName":"fleet{{_number / InstancesPerService}}",
            "type":"registerInstance","instance":{"ip":"127.0.0.1","port":{{1 + (_number % InstancesPerService)}},
            "weight":1.0,"healthy":true,"enabled":true,"clusterName":"DEFAULT"} }
            """;

    private async Task<bool> HasChangedAsync(Http2Connection connection)
    {
        var request = $$"""{"listen":true,"configListenContexts":[{ {{Id}}, "md5":"{{_md5}}"}]}""";
        return (await CallAsync(connection, "ConfigBatchListenRequest", request)).Span.IndexOf("dataId"u8) >= 0;
    }

    private void Take(ReadOnlySpan<byte> json)
    {
        _md5 = Encoding.ASCII.GetString(After(json, "\"md5\":\""u8)[..32]);
        Receive(
            Utf8Parser.TryParse(After(json, "counter="u8), out int counter, out _)
                ? counter
                : throw new InvalidDataException("The settings have no counter.")
        );
    }

    private async Task<ByteString> CallAsync(Http2Connection connection, string type, string json)
    {
        var answer = (await CallAsync(connection, "/Request/request", PayloadOf(type, json), Payload.Parser)).Body.Json;
        return answer.Span.IndexOf("\"resultCode\":200"u8) >= 0 ? answer : throw new IOException(answer.ToStringUtf8());
    }

    private Payload PayloadOf(string type, string json) =>
        new()
        {
            Head = new() { Type = type, ClientIp = Name },
            Body = new() { Json = ByteString.CopyFromUtf8(json) },
        };
}
