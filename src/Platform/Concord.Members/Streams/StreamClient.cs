using System.Net.Sockets;
using Concord.Gossip;
using Concord.Members.Wire;

namespace Concord.Members.Streams;

/// <summary>Opens connections to other members, each for one request and its answer.</summary>
internal sealed class StreamClient(StreamContext context)
{
    private readonly StreamBudget _budget = new();

    /// <exception cref="IOException">There was no answer, or it was invalid.</exception>
    public Task<GossipMessage> AskAsync(GossipAddress to, GossipMessage message, CancellationToken cancellation) =>
        TalkAsync(
            to,
            async (stream, seal, share, stop) =>
            {
                using (var sent = _budget.Open())
                {
                    await SendAsync(stream, seal, new(FrameKind.Message, context.Encode(message, sent)), stop)
                        .ConfigureAwait(false);
                }

                var answer = await ReceiveAsync(stream, seal, share, FrameKind.Message, stop).ConfigureAwait(false);
                return context.Decode(answer.Span, share);
            },
            cancellation
        );

    /// <exception cref="IOException">There was no answer, or it was invalid.</exception>
    public Task<ReadOnlyMemory<byte>> KeyringAsync(
        GossipAddress to,
        Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> request,
        CancellationToken cancellation
    ) =>
        TalkAsync(
            to,
            async (stream, seal, share, stop) =>
            {
                await SendAsync(stream, seal, new(FrameKind.KeyringHello, default), stop).ConfigureAwait(false);
                var challenge = await ReceiveAsync(stream, seal, share, FrameKind.KeyringChallenge, stop)
                    .ConfigureAwait(false);
                await SendAsync(stream, seal, new(FrameKind.KeyringRequest, request(challenge)), stop)
                    .ConfigureAwait(false);
                return await ReceiveAsync(stream, seal, share, FrameKind.KeyringAnswer, stop).ConfigureAwait(false);
            },
            cancellation
        );

    private async Task<T> TalkAsync<T>(
        GossipAddress to,
        Func<NetworkStream, Seal, StreamBudget.Share, CancellationToken, Task<T>> talk,
        CancellationToken cancellation
    )
    {
        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(context.Timeout);
        using var seal = new Seal(context.Keys);
        using var share = _budget.Open();
        var target = Addresses.EndPoint(to);
        using var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(target, timeLimit.Token).ConfigureAwait(false);
            context.Traffic.StreamSent();
            await using var stream = new NetworkStream(socket, ownsSocket: false);
            return await talk(stream, seal, share, timeLimit.Token).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            throw new IOException(e.Message, e);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw new IOException($"no answer within {context.Timeout.TotalSeconds:0.#} s", e);
        }
    }

    private async Task SendAsync(NetworkStream stream, Seal seal, Frame frame, CancellationToken cancellation) =>
        context.Traffic.StreamBytes(
            0,
            await StreamFrame.WriteAsync(stream, seal, frame.Kind, frame.Body, cancellation).ConfigureAwait(false)
        );

    private async Task<ReadOnlyMemory<byte>> ReceiveAsync(
        NetworkStream stream,
        Seal seal,
        StreamBudget.Share share,
        FrameKind wanted,
        CancellationToken cancellation
    )
    {
        var (frame, bytes) = await StreamFrame.ReadAsync(stream, seal, share, cancellation).ConfigureAwait(false);
        context.Traffic.StreamBytes(bytes, 0);
        return frame is { } answer && answer.Kind == wanted
            ? answer.Body
            : throw new IOException(
                frame is null
                    ? "it closed the connection. It belongs to another cluster, has other keys, or is overloaded"
                    : "its answer was of another kind"
            );
    }
}
