using System.Threading.Channels;
using Concord.Client;
using Concord.Protocol.V1;
using Grpc.Core;
using PollForm = Concord.Protocol.V1.GetLocalViewRequest.Types.PollForm;

namespace Concord.Cli.Development;

/// <summary>The settings of the <see cref="DevServer"/> for .NET's library. Its reports go nowhere.</summary>
internal sealed class DevConfigsService(DevSettings settings) : Configs.ConfigsBase
{
    /// <summary>The library takes a stream for broken if it is silent for much longer.</summary>
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(15);

    public override async Task<EffectiveConfiguration> GetEffective(
        GetEffectiveRequest request,
        ServerCallContext context
    )
    {
        try
        {
            var reader = settings.Open(request.View ?? new(), PollForm.None);
            return (await reader.NextAsync(context.CancellationToken)).Settings;
        }
        catch (ConcordException error)
        {
            throw DevServer.ToRpc(error);
        }
    }

    public override async Task Watch(
        IAsyncStreamReader<WatchConfigRequest> requestStream,
        IServerStreamWriter<WatchConfigResponse> responseStream,
        ServerCallContext context
    )
    {
        var events = Channel.CreateUnbounded<WatchConfigResponse>();
        await using var heartbeat = settings.Time.CreateTimer(
            _ => events.Writer.TryWrite(new() { Heartbeat = new() }),
            null,
            HeartbeatInterval,
            HeartbeatInterval
        );
        var serving = ServeAsync(requestStream, events.Writer, context.CancellationToken);
        await foreach (var next in events.Reader.ReadAllAsync(context.CancellationToken))
        {
            await responseStream.WriteAsync(next, context.CancellationToken);
        }

        await serving;
    }

    private async Task ServeAsync(
        IAsyncStreamReader<WatchConfigRequest> requests,
        ChannelWriter<WatchConfigResponse> events,
        CancellationToken stop
    )
    {
        Dictionary<int, (CancellationTokenSource Ending, Task Following)> open = [];
        try
        {
            await foreach (var request in requests.ReadAllAsync(stop))
            {
                if ((request.Subscribe?.Subscription ?? request.Unsubscribe?.Subscription) is { } number)
                {
                    await EndAsync(number);
                }

                if (request.Subscribe is { } subscribe)
                {
                    var ending = new CancellationTokenSource();
                    open[subscribe.Subscription] = (ending, FollowAsync(subscribe, events, ending.Token));
                }
            }
        }
        finally
        {
            events.Complete();
            await Task.WhenAll(open.Keys.ToList().ConvertAll(EndAsync));
        }

        async Task EndAsync(int number)
        {
            if (open.Remove(number, out var one))
            {
                await one.Ending.CancelAsync();
                await one.Following;
                one.Ending.Dispose();
            }
        }
    }

    private async Task FollowAsync(
        WatchConfigRequest.Types.Subscribe subscribe,
        ChannelWriter<WatchConfigResponse> events,
        CancellationToken stop
    )
    {
        var (reader, number) = (settings.Open(subscribe.View ?? new(), PollForm.None), subscribe.Subscription);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                events.TryWrite(new() { Subscription = number, Full = (await reader.NextAsync(stop)).Settings });
            }
            catch (ConcordException error) when (error.IsTransient)
            {
                // The reader tries again, and the library decides how long it waits for its first settings.
            }
            catch (ConcordException error)
            {
                events.TryWrite(
                    new()
                    {
                        Subscription = number,
                        Refusal = new() { Error = DevServer.ErrorOf(error).Detail },
                    }
                );
                return;
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                // The subscription has ended.
            }
        }
    }
}
