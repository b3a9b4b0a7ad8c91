using System.Net.WebSockets;
using Concord.Api.Etcd.Json;
using Concord.Protocol.Etcd;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.Tests.Etcd;

/// <summary>Only the text of an answer counts while its client reads. So nothing else may keep a copy of it.</summary>
public sealed class WebSocketAnswerTests
{
    /// <summary>The bit in the first byte of a frame that ends a message.</summary>
    private const int Final = 0x80;

    private readonly CancellationToken _cancellation = TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(40_000, false, true)]
    [InlineData(40_000, true, true)]
    [InlineData(1_000_000, false, false)]
    [InlineData(1_000_000, true, false)]
    public async Task Only_a_long_answer_has_several_frames(int valueBytes, bool isText, bool isOneFrame)
    {
        var answer = new LeaderResponse { Kv = new() { Value = ByteString.CopyFrom(new byte[valueBytes]) } };
        var json = JsonAnswers.Formatter.Format(answer);
        using var wire = new MemoryStream();
        using var server = WebSocket.CreateFromStream(wire, new() { IsServer = true });
        var exchange = new WebSocketExchange(server, share: null);

        await (
            isText
                ? exchange.AnswerAsync(text => text.Write(json), isLast: true, _cancellation)
                : exchange.SendAsync(answer, isOfStream: false, _cancellation)
        );

        Assert.Equal(isOneFrame, (wire.GetBuffer()[0] & Final) != 0);
        Assert.Equal(isText, answer.Kv is not null);
        wire.Position = 0;
        using var client = WebSocket.CreateFromStream(wire, new());
        using var message = new StreamReader(WebSocketStream.CreateReadableMessageStream(client));
        Assert.Equal(json, await message.ReadToEndAsync(_cancellation));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task An_error_for_a_client_that_disconnects_is_no_fault(int writes)
    {
        using var wire = new BreakingStream(writes);
        using var server = WebSocket.CreateFromStream(wire, new() { IsServer = true });

        await new WebSocketExchange(server, share: null).FailAsync(new(StatusCode.InvalidArgument, "wrong"));

        Assert.True(wire.IsBroken);
    }

    /// <summary>A connection that breaks after a number of writes.</summary>
    private sealed class BreakingStream(int writes) : MemoryStream
    {
        public bool IsBroken => writes < 0;

        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        ) => --writes < 0 ? ValueTask.FromException(new IOException("The connection was reset.")) : default;
    }
}
