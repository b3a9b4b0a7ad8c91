using Google.Protobuf;
using Grpc.Core;

namespace Concord.Agent.Forwarding;

/// <summary>Passes a stream on in both directions, until one side ends it.</summary>
internal static class Pump
{
    /// <param name="seen">Sees each message of the server before it is passed on. False drops it.</param>
    /// <param name="passing">Awaits each write to the process.</param>
    /// <exception cref="RpcException">As the server ended it.</exception>
    public static async Task RunAsync<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requests,
        IServerStreamWriter<TResponse> responses,
        AsyncDuplexStreamingCall<TRequest, TResponse> server,
        UnreadRequests.Share unread,
        Func<TRequest, CancellationToken, ValueTask> asked,
        Func<TResponse, ValueTask<bool>> seen,
        CancellationToken process,
        Func<Task, Task>? passing = null
    )
        where TRequest : IMessage
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(process);
        var up = UpAsync(requests, server.RequestStream, unread, asked, ending.Token);
        try
        {
            while (await unread.ReceiveAsync(server.ResponseStream.MoveNext(process)))
            {
                if (!await seen(server.ResponseStream.Current))
                {
                    continue;
                }

                var write = responses.WriteAsync(server.ResponseStream.Current, process);
                await unread.PassAsync(passing?.Invoke(write) ?? write);
            }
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
        CancellationToken stop
    )
        where TRequest : IMessage
    {
        while (await requests.MoveNext(stop))
        {
            await asked(requests.Current, stop);
            unread.Send(requests.Current.CalculateSize());
            await server.WriteAsync(requests.Current, stop);
        }

        // The process has ended its side. For registrations this means: deregister.
        await server.CompleteAsync();
    }
}
