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
        Func<TRequest, CancellationToken, ValueTask> asked,
        Func<TResponse, ValueTask<bool>> seen,
        CancellationToken process,
        Func<Task, Task>? passing = null
    )
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(process);
        var up = UpAsync(requests, server.RequestStream, asked, ending.Token);
        try
        {
            while (await server.ResponseStream.MoveNext(process))
            {
                if (!await seen(server.ResponseStream.Current))
                {
                    continue;
                }

                var write = responses.WriteAsync(server.ResponseStream.Current, process);
                await (passing?.Invoke(write) ?? write);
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
        Func<TRequest, CancellationToken, ValueTask> asked,
        CancellationToken stop
    )
    {
        while (await requests.MoveNext(stop))
        {
            await asked(requests.Current, stop);
            await server.WriteAsync(requests.Current, stop);
        }

        // The process has ended its side. For registrations this means: deregister.
        await server.CompleteAsync();
    }
}
