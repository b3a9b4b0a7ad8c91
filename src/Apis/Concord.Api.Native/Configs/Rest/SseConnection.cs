using System.IO.Pipelines;
using Concord.Configuration.Delivery;
using Concord.Http.Calls;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>One server-sent events response.</summary>
internal sealed class SseConnection(PipeWriter output, RequestMemory? call, CancellationToken aborted) : WatchConnection
{
    private string _version = "";

    public override string Protocol => "http";

    public bool IsTyped { get; init; }

    protected override ValueTask WriteAsync(int subscription, WatchEvent next)
    {
        _version = next switch
        {
            WatchEvent.Full full => IsTyped ? full.View.TypedVersion : full.View.Version,
            WatchEvent.Delta delta => delta.View.Version,
            _ => _version,
        };
        return WriteAsync(
            next is WatchEvent.Heartbeat heartbeat ? WatchEventText.Heartbeat(heartbeat, _version)
                : IsTyped ? next.Typed
                : next.ServerSent,
            isLast: next is WatchEvent.Refusal
        );
    }

    private async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, bool isLast)
    {
        SharedMessage.Hold(bytes, call);
        var result = await SharedMessage.WriteAsync(output, bytes, call, aborted);
        if (result.IsCompleted || isLast)
        {
            // The client has gone, or has lost the only view of the response. An exception would be logged as a
            // failure, because the request may not be marked as aborted yet.
            Close();
        }
    }
}
