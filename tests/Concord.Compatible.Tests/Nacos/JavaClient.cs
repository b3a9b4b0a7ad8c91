using System.Text.Json;
using Concord.Api.Compatible.Nacos.Wire;
using Concord.Tests.Client;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Concord.Tests.Compatible;

/// <summary>One connection that sends what Nacos' Java client sends.</summary>
internal sealed class JavaClient(Uri server) : IDisposable
{
    private static readonly Marshaller<Payload> Wire = Marshallers.Create(
        static one => one.ToByteArray(),
        Payload.Parser.ParseFrom
    );
    private static readonly Method<Payload, Payload> Unary = new(MethodType.Unary, "Request", "request", Wire, Wire);
    private static readonly Method<Payload, Payload> Duplex = new(
        MethodType.DuplexStreaming,
        "BiRequestStream",
        "requestBiStream",
        Wire,
        Wire
    );

    private readonly GrpcChannel _channel = GrpcChannel.ForAddress(server);
    private AsyncDuplexStreamingCall<Payload, Payload>? _stream;

    public string Token { get; set; } = "";

    public static async Task<JavaClient> ConnectAsync(AdapterHost host, int member = 0)
    {
        var client = new JavaClient(host.Url("nacos", member));
        await client.CallAsync("ServerCheckRequest", new { }, 0, "\"supportAbilityNegotiation\":true");
        client._stream = client._channel.CreateCallInvoker().AsyncDuplexStreamingCall(Duplex, null, default);
        const string Setup = """{"labels":{"app_zone":"eu"},"abilityTable":{}}""";
        await client._stream.RequestStream.WriteAsync(client.PayloadOf("ConnectionSetupRequest", Setup));
        await client.UntilPushedAsync("supportPersistentInstanceByGrpc");
        return client;
    }

    /// <summary>Asserts the error code, and a part of the answer's type and body.</summary>
    public async Task<JsonElement> CallAsync(string type, object body, int code = 0, string part = "")
    {
        var answer = await SendAsync(type, JsonSerializer.Serialize(body));
        var json = JsonElement.Parse(answer.Body.Json.Span);
        var text = $"{answer.Head.Type} {json}";
        Assert.True(
            json.GetProperty("errorCode").GetInt32() == code && text.Contains(part, StringComparison.Ordinal),
            text
        );
        return json;
    }

    public async Task<Payload> SendAsync(string type, string json) =>
        await _channel.CreateCallInvoker().AsyncUnaryCall(Unary, null, default, PayloadOf(type, json));

    public async Task UntilPushedAsync(string part)
    {
        using var limit = new CancellationTokenSource(Wait.Bound);
        do
        {
            Assert.True(await _stream!.ResponseStream.MoveNext(limit.Token));
        } while (!_stream.ResponseStream.Current.Body.Json.ToStringUtf8().Contains(part, StringComparison.Ordinal));
    }

    /// <summary>Discards pushes until the stream ends, for whatever reason.</summary>
    public async Task UntilEndedAsync()
    {
        Task reading = _stream!.ResponseStream.ReadAllAsync().CountAsync().AsTask();
        await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The status of a stream that has ended.</summary>
    public StatusCode EndStatus() => _stream!.GetStatus().StatusCode;

    public void Dispose()
    {
        _stream?.Dispose();
        _channel.Dispose();
    }

    private Payload PayloadOf(string type, string json) =>
        new()
        {
            Head = new() { Type = type, Headers = { ["accessToken"] = Token } },
            Body = new() { Json = ByteString.CopyFromUtf8(json) },
        };
}
