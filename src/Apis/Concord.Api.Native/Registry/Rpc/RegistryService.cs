using System.IO.Pipelines;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Protocol.V1;
using Concord.Registry;
using Concord.Registry.Checks;
using Concord.Registry.Model;
using Concord.Registry.Push;
using Concord.Store;
using Grpc.Core;
using Microsoft.AspNetCore.Connections.Features;

namespace Concord.Api.Native.Registry.Rpc;

/// <summary>The gRPC API of the slice.</summary>
internal sealed class RegistryService(
    RegistryAccess access,
    RegistryStore store,
    RegistryHub hub,
    AgentCheckIndex board,
    AgentPresence agents,
    LeaderMonitor leader,
    MovableStreams movable,
    TimeProvider time,
    IHostApplicationLifetime lifetime,
    RegistrationSessions sessions
) : Protocol.V1.Registry.RegistryBase
{
    public override async Task Register(
        IAsyncStreamReader<RegisterRequest> requestStream,
        IServerStreamWriter<RegisterResponse> responseStream,
        ServerCallContext context
    )
    {
        var (http, stopping) = (context.GetHttpContext(), lifetime.ApplicationStopping);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, movable.Stopping);
        using var tracked = movable.Track(http, ending);
        using var requests = new RequestStream<RegisterRequest>(http, requestStream, ending.Token);
        var call = new RegisterCall(http, requests, ending.Token);
        using var session = new RegistrationSession(access.Writer(http), sessions, call, ending, Call(context));
        requests.HandleInline(session.TryAnswerHeartbeat);

        // An agent resets the stream of a process that has died, and keeps its own connection.
        var closed = http.Request.Headers.ContainsKey(ConcordHeaders.Node)
            ? new(canceled: true)
            : http.Features.Get<IConnectionLifetimeFeature>()?.ConnectionClosed ?? default;
        try
        {
            if (await session.RunAsync())
            {
                await session.LeaveAsync();
            }
            else if (tracked.IsMoved || stopping.IsCancellationRequested)
            {
                // The client resumes its instances at another member.
                context.Status = tracked.IsMoved ? MovableStreams.Moved : Stopping().Status;
            }
            else
            {
                await session.LoseAsync("the connection of the instance broke", closed, stopping);
            }
        }
        catch (Exception) when (stopping.IsCancellationRequested)
        {
            throw Stopping();
        }
        catch (RegistryException e)
        {
            await session.LoseAsync(e.Error.Message, closed: new(canceled: true), stopping);
            throw;
        }
    }

    public override async Task<RegisterInstanceResponse> RegisterInstance(
        RegisterInstanceRequest request,
        ServerCallContext context
    ) =>
        RegistryMessages.Registered(
            await Writer(context)
                .RegisterAsync(
                    RegistryRequests.Registration(request.Instance),
                    request.Generation,
                    request.TtlSeconds,
                    context.CancellationToken
                )
        );

    public override async Task<RenewResponse> Renew(RenewRequest request, ServerCallContext context) =>
        new()
        {
            TtlSeconds = await Writer(context)
                .RenewAsync(Service(request.Service), Id(request.Id), request.Generation, context.CancellationToken),
        };

    public override async Task<SetStateResponse> SetState(SetStateRequest request, ServerCallContext context) =>
        new()
        {
            Revision = await Writer(context)
                .SetStateAsync(
                    Service(request.Service),
                    Id(request.Id),
                    request.Generation,
                    InstanceStates.From((int)request.State, "state"),
                    request.Reason,
                    context.CancellationToken
                )
                ?? store.View().Revision,
        };

    public override async Task<SetDrainResponse> SetDrain(SetDrainRequest request, ServerCallContext context)
    {
        var (service, id) = (Service(request.Service), Id(request.Id));
        var (revision, state, warning) = await Writer(context)
            .SetDrainAsync(
                service,
                id,
                request.Enabled,
                request.Reason,
                request.DryRun,
                context.CancellationToken,
                request.Author
            );
        return new()
        {
            Changed = revision is not null,
            State = (Protocol.V1.InstanceState)state,
            Warning = warning,
        };
    }

    public override async Task<DeregisterResponse> Deregister(DeregisterRequest request, ServerCallContext context)
    {
        var revision = await Writer(context)
            .DeregisterAsync(Service(request.Service), Id(request.Id), request.Generation, context.CancellationToken);
        return new() { Removed = revision is not null, Revision = revision ?? store.View().Revision };
    }

    public override async Task<SetMaintenanceResponse> SetMaintenance(
        SetMaintenanceRequest request,
        ServerCallContext context
    )
    {
        var writer = Writer(context);
        var revision = request.TargetCase switch
        {
            SetMaintenanceRequest.TargetOneofCase.Instance => await writer.MaintainAsync(
                RegistryNames.Service(request.Instance.Service, "instance.service"),
                RegistryNames.Id(request.Instance.Id, "instance.id"),
                request.Enabled,
                request.Reason,
                request.Author,
                context.CancellationToken
            ),
            SetMaintenanceRequest.TargetOneofCase.Zone => await writer.MaintainZoneAsync(
                RegistryNames.RequiredWord(request.Zone, "zone"),
                request.Enabled,
                request.Reason,
                request.Author,
                context.CancellationToken
            ),
            _ => throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "The request does not say what to take out of service or bring back.",
                "target",
                "Give an instance or a zone."
            ),
        };
        return new() { Changed = revision is not null, Revision = revision ?? store.View().Revision };
    }

    public override async Task<AcknowledgeLossResponse> AcknowledgeLoss(LostService request, ServerCallContext context)
    {
        await Writer(context)
            .AcknowledgeAsync(new(Service(request.Service), request.Environment), context.CancellationToken);
        return new();
    }

    public override async Task<ConfigureServiceResponse> ConfigureService(
        ConfigureServiceRequest request,
        ServerCallContext context
    ) =>
        new()
        {
            Revision = await Writer(context)
                .ConfigureAsync(Service(request.Service), request.PanicPercent, context.CancellationToken)
                ?? store.View().Revision,
        };

    public override async Task<ListServicesResponse> ListServices(
        ListServicesRequest request,
        ServerCallContext context
    )
    {
        var page = RegistryRequests.Page(request.Limit, request.After);
        var found = await access
            .Reader(context.GetHttpContext())
            .ServicesAsync(
                InstanceQuery.OfServices(request.Prefix, request.Tag).In(request.Environment, "environment"),
                page,
                context.CancellationToken,
                withZones: request.After.Length == 0
            );
        return new()
        {
            Services = { found.Services.Select(RegistryMessages.Service) },
            Revision = found.Revision,
            Next = found.Next,
            Zones = { found.Zones.Select(RegistryMessages.Zone) },
            Lost =
            {
                found.Lost.Select(static one => new LostService
                {
                    Service = one.Service,
                    Environment = one.Environment,
                }),
            },
        };
    }

    public override async Task<ListServiceInstancesResponse> ListServiceInstances(
        ListServiceInstancesRequest request,
        ServerCallContext context
    )
    {
        var (query, page) = (
            RegistryRequests.Query(request.Filter),
            RegistryRequests.Page(request.Limit, request.After)
        );
        var (found, next) = await access
            .Reader(context.GetHttpContext())
            .InstancesAsync(query, page, context.CancellationToken);
        var answer = RegistryMessages.Instances(found);
        answer.Next = next;
        return answer;
    }

    /// <summary>
    /// Each message is encoded once for all watchers and written directly to the response pipe. The stream's writer
    /// would encode it for each watcher. When this member loses the leader, watchers are sent to the other members,
    /// which may have one. If no member has a leader, they come back and stay.
    /// </summary>
    public override async Task Watch(
        WatchServicesRequest request,
        IServerStreamWriter<WatchServicesResponse> responseStream,
        ServerCallContext context
    )
    {
        var leaderLost = leader.Lost;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, leaderLost);
        using var tracked = movable.Track(context.GetHttpContext(), ending);
        try
        {
            var query = RegistryRequests.Query(request.Filter);
            if (request.KnownRevision < 0)
            {
                throw new RegistryException(
                    RegistryErrorCode.InvalidRequest,
                    $"{request.KnownRevision} is not a revision.",
                    "known_revision",
                    "Give the revision of the last message, or 0."
                );
            }

            var http = context.GetHttpContext();
            var body = DirectBody.For(http);
            using var following = await InstancesSubscription.StartAsync(
                hub,
                access.Store(http),
                query,
                request.KnownRevision,
                ending.Token,
                request.KnownView
            );
            var call = Call(context);
            while (!(await WriteAsync(await following.NextAsync())).IsCompleted) { }

            ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> message) =>
                RegistryAnswers.WriteAsync(body, message, call, context.CancellationToken);
        }
        catch (Exception e)
            when (context.CancellationToken.IsCancellationRequested && e is OperationCanceledException or IOException)
        {
            // The client has disconnected.
        }
        catch (OperationCanceledException) when (tracked.IsMoved)
        {
            context.Status = MovableStreams.Moved;
        }
        catch (OperationCanceledException) when (hub.Stopping.IsCancellationRequested)
        {
            throw Stopping();
        }
        catch (OperationCanceledException) when (leaderLost.IsCancellationRequested)
        {
            throw StoreFailures.LeaderLost();
        }
    }

    public override async Task WatchChecks(
        WatchChecksRequest request,
        IServerStreamWriter<WatchChecksResponse> responseStream,
        ServerCallContext context
    )
    {
        var leaderLost = leader.Lost;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            context.CancellationToken,
            lifetime.ApplicationStopping,
            leaderLost
        );
        try
        {
            var http = context.GetHttpContext();

            await new AgentChecks(RegistryAccess.Node(http), board, access.Store(http), time, agents).RunAsync(
                responseStream,
                ending.Token
            );
        }
        catch (Exception e)
            when (context.CancellationToken.IsCancellationRequested
                && e is OperationCanceledException or IOException or InvalidOperationException
            )
        {
            // The agent has disconnected.
        }
        catch (OperationCanceledException)
        {
            throw leaderLost.IsCancellationRequested ? StoreFailures.LeaderLost() : Stopping();
        }
    }

    public override async Task<ReportCheckResponse> ReportCheck(ReportCheckRequest request, ServerCallContext context)
    {
        var revision = await Writer(context)
            .ReportAsync(
                Service(request.Service),
                Id(request.Id),
                request.Generation,
                InstanceStates.From((int)request.State, "state"),
                request.Reason,
                context.CancellationToken
            );
        return new() { Changed = revision is not null, Revision = revision ?? store.View().Revision };
    }

    private static RpcException Stopping() =>
        new(new Status(StatusCode.Unavailable, "The server is stopping; use another member."));

    private RegistryWriter Writer(ServerCallContext context) => access.Writer(context.GetHttpContext());

    private static RequestMemory? Call(ServerCallContext context) =>
        context.GetHttpContext().Features.Get<RequestMemory>();

    private static string Service(string text) => RegistryNames.Service(text, "service");

    private static string Id(string text) => RegistryNames.Id(text, "id");
}
