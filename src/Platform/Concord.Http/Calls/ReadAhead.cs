using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Concord.Http.Calls;

/// <summary>
/// Takes the body of a call within the process as it arrives, and counts it for its client. The calls of all clients of
/// the JSON gateway and the web console share one connection. Unread bodies would use up its window and stop them all.
/// </summary>
internal sealed class ReadAhead : IAsyncDisposable
{
    private readonly Pipe _pipe = new(new(pauseWriterThreshold: 0, useSynchronizationContext: false));
    private readonly CancellationTokenSource _stop = new();
    private readonly RequestMemory _share;
    private readonly Task _taking;
    private volatile bool _hasNoRoom;

    public ReadAhead(HttpContext http, RequestMemory share)
    {
        // A stream may pause and have any length. The framework cannot allow that after the first read.
        http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
        {
            limit.MaxRequestBodySize = null;
        }

        _share = share;
        _taking = TakeAsync(http.Request.BodyReader);
    }

    public PipeReader Reader => _pipe.Reader;

    /// <summary>A part of the body was dropped, so the call must be refused.</summary>
    public bool HasNoRoom => _hasNoRoom;

    /// <summary>No read may run after the call, because Kestrel then uses the stream for another one.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _taking.ConfigureAwait(false);
        _stop.Dispose();
    }

    private async Task TakeAsync(PipeReader body)
    {
        try
        {
            ReadResult result;
            do
            {
                result = await body.ReadAsync(_stop.Token).ConfigureAwait(false);
                Keep(result.Buffer);
                body.AdvanceTo(result.Buffer.End);
                await _pipe.Writer.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            } while (!result.IsCompleted);

            await _pipe.Writer.CompleteAsync().ConfigureAwait(false);
        }
        catch (Exception error)
        {
            // The call gets the error with its next read, as if it read the body itself.
            await _pipe.Writer.CompleteAsync(error).ConfigureAwait(false);
        }
    }

    private void Keep(ReadOnlySequence<byte> bytes)
    {
        if (_hasNoRoom)
        {
            return;
        }

        // Without room, a single byte wakes the call. It then finds the refusal.
        _hasNoRoom = !_share.TryAddUnread(bytes.Length);
        foreach (var part in _hasNoRoom ? bytes.Slice(0, 1) : bytes)
        {
            _pipe.Writer.Write(part.Span);
        }
    }
}
