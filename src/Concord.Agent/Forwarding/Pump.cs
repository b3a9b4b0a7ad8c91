using Google.Protobuf;
using Grpc.Core;

namespace Concord.Agent.Forwarding;

/// <summary>Passes a stream on in both directions, until one side ends it.</summary>
internal static class Pump
{
    /// <param name="seen">Sees each message of the server before it is passed on.</param>
    /// <param name="passing">Awaits each write to the process.</param>
    /// <exception cref="RpcException">The server ended the stream, or a request cannot be read.</exception>
    public static async Task RunAsync<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requests,
        IServerStreamWriter<TResponse> responses,
        AsyncDuplexStreamingCall<TRequest, TResponse> server,
        UnreadRequests.Share unread,
        Func<TRequest, CancellationToken, ValueTask> asked,
        Func<TResponse, ValueTask> seen,
        CancellationToken process,
        Func<Task, Task>? passing = null
    )
        where TRequest : IMessage
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(process);
        var up = UpAsync(requests, server.RequestStream, unread, asked, ending);
        try
        {
            while (await unread.ReceiveAsync(server.ResponseStream.MoveNext(ending.Token)))
            {
                await seen(server.ResponseStream.Current);
                var write = responses.WriteAsync(server.ResponseStream.Current, process);
                await unread.PassAsync(passing?.Invoke(write) ?? write);
            }
        }
        catch when (ending.IsCancellationRequested && !process.IsCancellationRequested)
        {
            // A request could not be read. The process gets that reason instead of the cancellation.
            await up;
            throw;
        }
        finally
        {
            await ending.CancelAsync();
            await up.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task UpAsync<TRequest>(
        IAsyncStreamReader<TRequest> requests,
        IClientStreamWriter<TRequest> server,
        UnreadRequests.Share unread,
        Func<TRequest, CancellationToken, ValueTask> asked,
        CancellationTokenSource ending
    )
        where TRequest : IMessage
    {
        var stop = ending.Token;
        while (await ReadAsync(requests, ending))
        {
            await asked(requests.Current, stop);
            unread.Send(requests.Current.CalculateSize());
            await server.WriteAsync(requests.Current, stop);
        }

        // The process has ended its side. For registrations this means: deregister.
        await server.CompleteAsync();
    }

    /// <summary>The server never sees a request that cannot be read, so it would not end the stream.</summary>
    private static async ValueTask<bool> ReadAsync<TRequest>(
        IAsyncStreamReader<TRequest> requests,
        CancellationTokenSource ending
    )
    {
        try
        {
            return await requests.MoveNext(ending.Token);
        }
        catch (Exception error) when (error is RpcException or InvalidProtocolBufferException)
        {
            await ending.CancelAsync();
            throw error as RpcException
                ?? new(new Status(StatusCode.Internal, $"The request cannot be read: {error.Message}"));
        }
    }
}
