using Concord.Admission;
using Concord.Api;
using Concord.Api.Errors;
using Concord.Gossip;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Http.InProcess;
using Concord.Members;
using Concord.Members.Keys;
using Concord.Mvcc;
using Concord.Operations;
using Concord.Protocol.V1;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;
using GossipMember = Concord.Members.GossipMember;
using KeyringOperation = Concord.Protocol.V1.KeyringOperation;

namespace Concord.Server.Members;

/// <summary>
/// The Gossip service of concord.v1. If this server does not gossip, each call says how to switch it on.
/// </summary>
internal sealed class GossipService(
    AdmissionControl admission,
    IServiceProvider services,
    IStore store,
    RescueAudit auditLog,
    IHostApplicationLifetime lifetime
) : Protocol.V1.Gossip.GossipBase
{
    /// <summary>
    /// The number of events that wait for a slow reader. It loses older events, as the protocol says.
    /// </summary>
    private const int EventsMax = 1024;

    /// <summary>The objects of a listed member without the characters of its texts, and the same for a URL.</summary>
    private const int MemberBytes = 300,
        UrlBytes = 40;

    /// <summary>
    /// This part of a list does not count. It is enough for ten thousand usual members, which all ask for the list when
    /// they start.
    /// </summary>
    private const int UsualListBytes = 5 << 20;

    private readonly ServerGossip? _gossip = services.GetService<ServerGossip>();

    /// <summary>A list of thousands of members takes milliseconds, and a starting fleet asks for thousands.</summary>
    public FairScheduler OfLists => admission.Scheduler(WorkClass.ShortWork);

    private GossipMember Member =>
        _gossip?.Member switch
        {
            null => throw AdministrationErrors.Make(
                StatusCode.FailedPrecondition,
                "no_gossip",
                "This server does not gossip.",
                "Start it with --gossip-listen, or ask a server that gossips."
            ),

            // Its list no longer changes, so a change of keys would leave out newer members.
            { Ended.IsCompleted: true } => throw Stopped(),
            var member => member,
        };

    private static RpcException Stopped() =>
        AdministrationErrors.Make(
            StatusCode.Unavailable,
            "gossip_stopped",
            "The gossip of this server has stopped.",
            "Ask another server, or restart this one. Its log has the reason."
        );

    public override Task<ListGossipMembersResponse> ListGossipMembers(
        ListGossipMembersRequest request,
        ServerCallContext context
    ) =>
        OfLists
            .RunAsync(
                ForwardedClient.AddressOf(context.GetHttpContext()),
                () => List(context),
                context.CancellationToken
            )
            .AsTask();

    private ListGossipMembersResponse List(ServerCallContext context)
    {
        var member = Member;
        var answer = new ListGossipMembersResponse
        {
            From = member.Name,
            ClusterId = _gossip!.ClusterId,
            Encrypted = member.IsEncrypted,
        };
        answer.Members.AddRange(Show(member.Members, context.GetHttpContext().Features.Get<RequestMemory>()));
        return answer;
    }

    public override async Task<SendEventResponse> SendEvent(SendEventRequest request, ServerCallContext context)
    {
        if (request.Name.Length == 0)
        {
            throw AdministrationErrors.Make(
                StatusCode.InvalidArgument,
                "bad_event",
                "The name of the event is missing.",
                "Give it a name, such as deploy."
            );
        }

        try
        {
            await Member.SendEventAsync(request.Name, request.Payload.Memory);
            return new();
        }
        catch (ArgumentException error)
        {
            throw AdministrationErrors.Make(StatusCode.InvalidArgument, "bad_event", error.Message);
        }
        catch (GossipBusyException error)
        {
            throw AdministrationErrors.Make(StatusCode.Unavailable, "gossip_busy", error.Message);
        }
    }

    public override async Task WatchEvents(
        WatchEventsRequest request,
        IServerStreamWriter<WatchEventsResponse> responseStream,
        ServerCallContext context
    )
    {
        using var events = Member.Listen(EventsMax);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            context.CancellationToken,
            lifetime.ApplicationStopping
        );
        try
        {
            await responseStream.WriteAsync(new(), ending.Token);
            await foreach (var happened in events.Reader.ReadAllAsync(ending.Token))
            {
                if (
                    happened is GossipEvent.UserEventReceived { Event: var told }
                    && (request.Names.Count == 0 || request.Names.Contains(told.Name))
                )
                {
                    await responseStream.WriteAsync(
                        new()
                        {
                            Name = told.Name,
                            Payload = ByteString.CopyFrom(told.Payload.Span),
                            Origin = told.Origin,
                            Time = told.Time,
                        },
                        ending.Token
                    );
                }
            }

            throw Stopped();
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "The server is stopping; use another member."));
        }
    }

    public override async Task<ChangeKeyringResponse> ChangeKeyring(
        ChangeKeyringRequest request,
        ServerCallContext context
    )
    {
        var operation = request.Operation switch
        {
            KeyringOperation.List => Concord.Members.Keys.KeyringOperation.List,
            KeyringOperation.Add => Concord.Members.Keys.KeyringOperation.Add,
            KeyringOperation.Use => Concord.Members.Keys.KeyringOperation.Use,
            KeyringOperation.Remove => Concord.Members.Keys.KeyringOperation.Remove,
            _ => throw AdministrationErrors.Make(
                StatusCode.InvalidArgument,
                "bad_keyring_change",
                "The request does not say what to do.",
                "Use list, add, use or remove."
            ),
        };
        var member = Member;
        try
        {
            if (operation != Concord.Members.Keys.KeyringOperation.List)
            {
                await store.RequireRootAsync(context);
                var audit = new AuditEvent("keyring.change", "") { Detail = $"requested: {operation}" };
                await auditLog.RecordChangeAsync(audit.By(context.Context()), context.CancellationToken);
            }

            var key = operation == Concord.Members.Keys.KeyringOperation.Add ? GossipKey.Of(request.Key.Span) : null;
            var answer = new ChangeKeyringResponse();
            foreach (
                var one in await member.KeyringAsync(operation, key, request.Fingerprint, context.CancellationToken)
            )
            {
                answer.Members.Add(
                    new ChangeKeyringResponse.Types.MemberKeyring
                    {
                        Member = one.Member,
                        Error = one.Error ?? "",
                        Fingerprints = { one.Fingerprints },
                    }
                );
            }

            return answer;
        }
        catch (KeyringException error)
        {
            throw AdministrationErrors.Make(StatusCode.FailedPrecondition, "keyring_refused", error.Message);
        }
        catch (StoreException error)
        {
            throw AdministrationErrors.Make(
                StatusCode.Unavailable,
                "unavailable",
                $"The keys were not changed, because the permission could not be checked: {error.Message}",
                "Try again when the cluster has a leader, or ask another member."
            );
        }
    }

    /// <summary>Counts the list while it is made. Metadata with many short URLs takes ten times its size.</summary>
    /// <exception cref="RpcException">There is no room for the next member.</exception>
    internal static IEnumerable<Protocol.V1.GossipMember> Show(IEnumerable<MemberState> members, RequestMemory? call)
    {
        long bytes = -UsualListBytes;
        foreach (var state in members.OrderBy(static one => one.Info.Name, StringComparer.Ordinal))
        {
            var shown = Show(state);
            bytes += MemberBytes + (sizeof(char) * state.Info.Metadata.Length) + (UrlBytes * shown.ClientUrls.Count);
            yield return bytes > 0 && call?.TryGrowList(bytes) == false
                ? throw AdministrationErrors.Make(
                    StatusCode.ResourceExhausted,
                    "too_many_requests",
                    "This server has no memory left for the list of members.",
                    "Try again later, or ask another server."
                )
                : shown;
        }
    }

    private static Protocol.V1.GossipMember Show(MemberState state)
    {
        var told = MemberMetadata.Decode(state.Info.Metadata.Span);
        var shown = new Protocol.V1.GossipMember
        {
            Name = state.Info.Name,
            Address = state.Info.Address.ToString(),
            Status = (GossipStatus)((int)state.Status + 1),
            Incarnation = state.Incarnation,
            Role = told.Role,
            Id = told.Id ?? "",
            Zone = told.Zone ?? "",
            Version = told.Version ?? "",
        };

        // Another program may have written null into the list.
        shown.ClientUrls.AddRange(told.Urls?.OfType<string>() ?? []);
        return shown;
    }
}
