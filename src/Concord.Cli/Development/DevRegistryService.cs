using Concord.Client;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Cli.Development;

/// <summary>The registry of the <see cref="DevServer"/> for .NET's library.</summary>
internal sealed class DevRegistryService(DevServices services) : Registry.RegistryBase
{
    /// <summary>It only sets the pace of the heartbeats, which have no effect here.</summary>
    private const int TtlSeconds = 60;

    public override async Task Register(
        IAsyncStreamReader<RegisterRequest> requestStream,
        IServerStreamWriter<RegisterResponse> responseStream,
        ServerCallContext context
    )
    {
        Dictionary<(string Service, string Id), long> held = [];
        try
        {
            await foreach (var request in requestStream.ReadAllAsync(context.CancellationToken))
            {
                await responseStream.WriteAsync(Answer(request), context.CancellationToken);
            }
        }
        finally
        {
            foreach (var ((service, id), generation) in held)
            {
                services.Local.Change(service, id, generation, state: null);
            }
        }

        RegisterResponse Answer(RegisterRequest request)
        {
            switch (request)
            {
                case { Put.Instance: { } instance }:
                    var generation = held[(instance.Service, instance.Id)] = services.Local.Register(instance);
                    return new()
                    {
                        Service = instance.Service,
                        Id = instance.Id,
                        Registered = new() { Generation = generation, TtlSeconds = TtlSeconds },
                    };
                case { Report: { } report }:
                    services.Local.Change(report.Service, report.Id, 0, report.State, report.Reason);
                    return new()
                    {
                        Service = report.Service,
                        Id = report.Id,
                        Taken = new(),
                    };
                case { Remove: { } remove }:
                    services.Local.Change(remove.Service, remove.Id, 0, state: null);
                    return new()
                    {
                        Service = remove.Service,
                        Id = remove.Id,
                        Removed = new(),
                    };
                default:
                    return new() { Heartbeat = new() };
            }
        }
    }

    public override Task<ListServiceInstancesResponse> ListServiceInstances(
        ListServiceInstancesRequest request,
        ServerCallContext context
    ) => FindAsync(request.Filter, known: 0, context);

    public override async Task Watch(
        WatchServicesRequest request,
        IServerStreamWriter<WatchServicesResponse> responseStream,
        ServerCallContext context
    )
    {
        for (var known = 0UL; ; )
        {
            var list = await FindAsync(request.Filter, known, context);
            await responseStream.WriteAsync(
                list.View == known ? new() { Heartbeat = new() } : new() { Full = list },
                context.CancellationToken
            );
            known = list.View;
        }
    }

    private async Task<ListServiceInstancesResponse> FindAsync(
        InstanceFilter? filter,
        ulong known,
        ServerCallContext context
    )
    {
        try
        {
            var wait = DevConfigsService.HeartbeatInterval;
            return await services.FindAsync(filter ?? new(), known, wait, context.CancellationToken);
        }
        catch (ConcordException error)
        {
            throw DevServer.ToRpc(error);
        }
    }
}
