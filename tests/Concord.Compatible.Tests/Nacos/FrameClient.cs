using System.Text;
using System.Text.Json;
using Concord.Api.Compatible.Nacos.Wire;
using Concord.Http.Http2;
using Concord.Tests.Hosting;
using Google.Protobuf;
using static Concord.Tests.Hosting.StrictHttp2Client;

namespace Concord.Tests.Compatible;

/// <summary>A Nacos client that sees whether its calls have bypassed the web server.</summary>
/// <param name="repeatsHeaders">Only then can a call take the bypass.</param>
internal sealed class FrameClient(StrictHttp2Client frames, string address, string token, bool repeatsHeaders)
    : IDisposable
{
    private Call? _stream;
    private int _calls;

    public bool HasBypassed { get; private set; }

    /// <summary>The notices that have been read so far.</summary>
    public int Notices => Encoding.ASCII.GetString([.. _stream!.Data]).Split("ConfigChangeNotifyRequest").Length - 1;

    public static async Task<FrameClient> ConnectAsync(
        AdapterHost host,
        bool repeatsHeaders,
        string token = "",
        string address = "127.0.0.1",
        string zone = "eu"
    )
    {
        var frames = await StrictHttp2Client.ConnectAsync(host.Url("nacos"));
        var client = new FrameClient(frames, address, token, repeatsHeaders);
        frames.HasPriorities = true;
        frames.Allow(null, 1 << 30);
        var stream = client._stream = frames.Begin(Block([0x04, .. Text("/BiRequestStream/requestBiStream")]));
        var setup = new { labels = new { app_zone = zone }, abilityTable = new { } };
        frames.Write(
            FrameType.Data,
            FrameOptions.None,
            stream.Stream,
            Framed(client.PayloadOf("ConnectionSetupRequest", setup))
        );
        await frames.ReadUntilAsync(() => stream.Data.Count > 0);
        await client.CallAsync("HealthCheckRequest", new { });
        return client;
    }

    public async Task<JsonElement> CallAsync(string type, object body)
    {
        var call = await SendAsync(type, body);
        HasBypassed = call.HasBypassed;
        return JsonElement.Parse(call.Answer(Payload.Parser).Body.Json.Span);
    }

    public async Task<string?> StatusOfAsync(string type) => (await SendAsync(type, new { })).Status.Code;

    /// <summary>The content, or else the error code.</summary>
    public async Task<string> QueryAsync(string dataId)
    {
        var answer = await CallAsync("ConfigQueryRequest", new { dataId });
        var field = answer.TryGetProperty("content", out var content) ? content : answer.GetProperty("errorCode");
        return field.ToString().Trim();
    }

    /// <summary>Listens with the MD5 of the present content.</summary>
    public async Task FollowAsync(string dataId)
    {
        var md5 = (await CallAsync("ConfigQueryRequest", new { dataId })).GetProperty("md5").GetString();
        var answer = await CallAsync(
            "ConfigBatchListenRequest",
            new { configListenContexts = new[] { new { dataId, md5 } } }
        );
        Assert.Empty(answer.GetProperty("changedConfigs").EnumerateArray());
    }

    public Task UntilNoticesAsync(int count) => frames.ReadUntilAsync(() => Notices >= count);

    public Task UntilEndAsync() => frames.ReadUntilAsync(() => _stream!.IsOver);

    public void Dispose() => frames.Dispose();

    private Task<Call> SendAsync(string type, object body)
    {
        var block = Block([0x04, .. Text("/Request/request")]);
        return frames.CallAsync(
            repeatsHeaders ? block : [.. block, .. Header("x-id", $"{_calls++}")],
            PayloadOf(type, body)
        );
    }

    private Payload PayloadOf(string type, object body) =>
        new()
        {
            Head = new()
            {
                Type = type,
                ClientIp = address,
                Headers = { ["accessToken"] = token },
            },
            Body = new() { Json = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(body)) },
        };
}
