using Concord.Agent.Cache;
using Concord.Client;
using Concord.Client.Connection;
using Concord.Protocol.V1;
using Grpc.Core;

namespace Concord.Agent.Forwarding;

/// <summary>
/// The configuration service for the processes of this host. Each process has its own stream to the servers, because
/// they list which instance has applied which release. The agent remembers the views, and gives them to processes while
/// the servers are unreachable.
/// </summary>
internal sealed class AgentConfigsService(
    Upstream upstream,
    AnswerStore store,
    TimeProvider time,
    IHostApplicationLifetime lifetime
) : Configs.ConfigsBase
{
    private const string View = "ConfigView";

    /// <summary>
    /// A version that no view has. An empty version would mean that the process has no view; but the servers report a
    /// withdrawn view only to a process that has one.
    /// </summary>
    private const string SomethingElse = "-";

    /// <summary>A prefix of services that selects nothing, so that its list is short on any server.</summary>
    private const string NoServices = "concord-agent-probe";

    /// <summary>The same interval as the servers use.</summary>
    private static readonly TimeSpan SignOfLife = TimeSpan.FromSeconds(15);

    /// <summary>How often the agent checks whether the servers are back.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(1);

    private readonly Configs.ConfigsClient _servers = new(upstream.Invoker);
    private readonly Registry.RegistryClient _registry = new(upstream.Invoker);
    private readonly ViewOrder _order = new();
    private readonly Lock _probeLock = new();
    private Task<bool>? _probe;

    public override Task<ListApplicationsResponse> ListApplications(
        ListApplicationsRequest request,
        ServerCallContext context
    ) =>
        upstream.ReadAsync(
            "ListApplications",
            request,
            ListApplicationsResponse.Parser,
            options => _servers.ListApplicationsAsync(request, options),
            context
        );

    public override Task<ListConfigurationsResponse> ListConfigurations(
        ListConfigurationsRequest request,
        ServerCallContext context
    ) =>
        upstream.ReadAsync(
            "ListConfigurations",
            request,
            ListConfigurationsResponse.Parser,
            options => _servers.ListConfigurationsAsync(request, options),
            context
        );

    public override Task<GetConfigurationResponse> GetConfiguration(
        GetConfigurationRequest request,
        ServerCallContext context
    ) =>
        upstream.ReadAsync(
            "GetConfiguration",
            request,
            GetConfigurationResponse.Parser,
            options => _servers.GetConfigurationAsync(request, options),
            context
        );

    public override async Task<EffectiveConfiguration> GetEffective(
        GetEffectiveRequest request,
        ServerCallContext context
    )
    {
        try
        {
            return await upstream.ReadAsync(
                "GetEffective",
                request,
                EffectiveConfiguration.Parser,
                options => _servers.GetEffectiveAsync(request, options),
                context
            );
        }
        catch (RpcException outage)
            when (request.Secrets == SecretAccess.Mask
                && outage.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded
            )
        {
            // A view without secrets is the same for people and services. Perhaps only a service has asked.
            var forService = new GetEffectiveRequest(request) { Secrets = SecretAccess.Deliver };
            var saved = await store.RecallAsync(
                "GetEffective",
                forService,
                EffectiveConfiguration.Parser,
                context.CancellationToken
            );
            if (saved is null || saved.Settings.Any(static one => one.Mask.Length > 0))
            {
                throw;
            }

            return saved;
        }
    }

    public override Task<ExplainResponse> Explain(ExplainRequest request, ServerCallContext context) =>
        upstream.ReadAsync(
            "Explain",
            request,
            ExplainResponse.Parser,
            options => _servers.ExplainAsync(request, options),
            context
        );

    public override Task<ListReleasesResponse> ListReleases(ListReleasesRequest request, ServerCallContext context) =>
        upstream.ReadAsync(
            "ListReleases",
            request,
            ListReleasesResponse.Parser,
            options => _servers.ListReleasesAsync(request, options),
            context
        );

    public override Task<GetReleaseResponse> GetRelease(GetReleaseRequest request, ServerCallContext context) =>
        upstream.ReadAsync(
            "GetRelease",
            request,
            GetReleaseResponse.Parser,
            options => _servers.GetReleaseAsync(request, options),
            context
        );

    public override Task<Draft> PutDraft(PutDraftRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.PutDraftAsync(request, options), context);

    public override Task<Draft> EditDraft(EditDraftRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.EditDraftAsync(request, options), context);

    public override Task<Draft> PutSecretDraft(PutDraftRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.PutSecretDraftAsync(request, options), context);

    public override Task<Draft> EditSecretDraft(EditDraftRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.EditSecretDraftAsync(request, options), context);

    public override Task<Draft> EditTypedDraft(EditDraftRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.EditTypedDraftAsync(request, options), context);

    public override Task<DiscardDraftResponse> DiscardDraft(DiscardDraftRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.DiscardDraftAsync(request, options), context);

    public override Task<DiffResponse> Diff(DiffRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.DiffAsync(request, options), context);

    public override Task<PublishResponse> Publish(PublishRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.PublishAsync(request, options), context);

    public override Task<PublishResponse> Rollback(RollbackRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.RollbackAsync(request, options), context);

    public override Task<RetryResponse> Retry(RetryRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.RetryAsync(request, options), context);

    public override Task<SearchResponse> Search(SearchRequest request, ServerCallContext context) =>
        upstream.PassInTurnAsync(options => _servers.SearchAsync(request, options), context);

    public override Task<ListInstancesResponse> ListInstances(
        ListInstancesRequest request,
        ServerCallContext context
    ) => upstream.PassInTurnAsync(options => _servers.ListInstancesAsync(request, options), context);

    public override async Task Watch(
        IAsyncStreamReader<WatchConfigRequest> requestStream,
        IServerStreamWriter<WatchConfigResponse> responseStream,
        ServerCallContext context
    )
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            context.CancellationToken,
            lifetime.ApplicationStopping
        );
        try
        {
            if (await AreThereAsync(ending.Token))
            {
                await upstream.LeaveSilentServerAsync(ending.Token);
                await PassAsync(requestStream, responseStream, CallBudget.Of(context), ending.Token);
            }
            else
            {
                await ServeKnownAsync(requestStream, responseStream, ending.Token);
            }
        }
        catch (ConcordException error)
        {
            if (Upstream.IsAway(error))
            {
                // The process opens the stream again, and then gets the last known view.
                upstream.Away(error.Message);
            }

            throw upstream.TranslateEnd(error);
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "The agent is stopping."));
        }
    }

    private async Task PassAsync(
        IAsyncStreamReader<WatchConfigRequest> requests,
        IServerStreamWriter<WatchConfigResponse> responses,
        CallBudget.Call room,
        CancellationToken stop
    )
    {
        var token = upstream.Servers.Tokens?.Version ?? 0;
        var member = upstream.Servers.Ring.CurrentIndex;
        if (!room.TryHoldWindow())
        {
            throw CallBudget.NoRoom();
        }

        room.PassesMessages = true;
        using var window = upstream.Requests.Open(room.Subscriptions);
        using var unread = upstream.Unread.Open(room.Reset);
        using var call = _servers.Watch(new CallOptions(upstream.Headers, cancellationToken: stop));
        using var table = new ConfigTable(_order);
        var gate = new Lock();
        var backlog = new StreamBacklog(store, time);

        // The unanswered subscriptions that name the saved revision. The window of requests limits them.
        Dictionary<int, WatchConfigRequest.Types.Subscribe> raised = [];
        try
        {
            await Pump.RunAsync(requests, responses, call, unread, AskedAsync, SeenAsync, stop, backlog.PassAsync);
        }
        catch (ConcordException error) when (Upstream.IsAway(error))
        {
            // A member that is behind ends the stream. A starting process would mistake that for an outage, and have no
            // settings.
            foreach (var (subscription, asked) in raised)
            {
                if (await RecallAsync(asked.View ?? new()) is { } saved && saved.Revision >= asked.KnownRevision)
                {
                    await responses.WriteAsync(new() { Subscription = subscription, Full = saved }, stop);
                }
            }

            throw;
        }

        async ValueTask AskedAsync(WatchConfigRequest request, CancellationToken ending)
        {
            var subscription = request.Subscribe?.Subscription ?? request.Unsubscribe?.Subscription;
            await window.EnterAsync(request.CalculateSize(), request.Subscribe is not null, subscription, ending);
            var era = store.Era;
            var known = request.Subscribe is null ? null : await RecallAsync(request.Subscribe.View ?? new());
            lock (gate)
            {
                if (request.Subscribe is { } behind && behind.KnownRevision < known?.Revision)
                {
                    // Otherwise a member that is cut off would send an older release, which would be saved too.
                    behind.KnownRevision = known.Revision;
                    raised[behind.Subscription] = behind;
                }

                table.Asked(request);
                if (!room.TryHoldViews(table.Bytes))
                {
                    throw room.Reset();
                }

                if (request.Subscribe is not { KnownVersion.Length: > 0 } asked)
                {
                    return;
                }

                if (
                    known is not null
                    && known.Version == asked.KnownVersion
                    && room.TryHoldViews(table.Bytes + ConfigTable.BytesOf(known))
                )
                {
                    table.Continues(asked.Subscription, known, era);
                }
                else
                {
                    // The agent does not know this version, so it could not apply a difference to it. It asks for the
                    // whole view.
                    asked.KnownVersion = SomethingElse;
                }
            }
        }

        async ValueTask SeenAsync(WatchConfigResponse response)
        {
            upstream.RequireToken(response.Refusal?.Error, token);
            if (response.Refusal?.Error is { Code: CallErrors.NoLeader } uncertain)
            {
                // The process opens the stream again, and gets the view from another member or from the agent's disk.
                upstream.Servers.Ring.MoveOnFrom(member);
                throw new RpcException(new Status(StatusCode.Unavailable, uncertain.Message));
            }

            var era = backlog.Arrived();
            if (response.Question is not null)
            {
                // Its settings are not published, and it does not answer a request.
                return;
            }

            ViewId? missing;
            lock (gate)
            {
                missing = table.MissingFor(response);
                raised.Remove(response.Subscription);
            }

            var known = missing is null ? null : await RecallAsync(missing);
            lock (gate)
            {
                if (response.Refusal is { } refusal && table.Refused(response.Subscription) is { } refused)
                {
                    upstream.Refused(View, refused, CallErrors.From(refusal.Error));
                }
                else if (table.Answered(response, view => view.Equals(missing) ? known : null, era) is { } changed)
                {
                    store.Remember(View, changed.View, changed.Content, era, isNewest: () =>
                        table.TrySave(response.Subscription, changed.Content.Revision)
                    );
                }

                if (!room.TryHoldViews(table.Bytes))
                {
                    throw CallBudget.NoRoom();
                }
            }

            window.Answered(response.Subscription);
        }

        Task<EffectiveConfiguration?> RecallAsync(ViewId view) =>
            store.RecallSoonAsync(View, view, EffectiveConfiguration.Parser, stop);
    }

    /// <summary>
    /// Answers with the last known views until the servers are back. Then the process has to open its stream again.
    /// </summary>
    private async Task ServeKnownAsync(
        IAsyncStreamReader<WatchConfigRequest> requests,
        IServerStreamWriter<WatchConfigResponse> responses,
        CancellationToken stop
    )
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);

        // A failed write ends the stream, so it need not release this.
        using var writing = new SemaphoreSlim(1, 1);
        var revisions = new System.Collections.Concurrent.ConcurrentDictionary<int, long>();
        var reading = ReadAsync();
        try
        {
            var said = time.GetTimestamp();
            do
            {
                await Task.Delay(LookInterval, time, stop);

                // A view may wait for a hanging disk, and the stream must still end when the servers are back.
                if (time.GetElapsedTime(said) >= SignOfLife && await writing.WaitAsync(0, stop))
                {
                    said = time.GetTimestamp();
                    foreach (var (subscription, revision) in revisions)
                    {
                        await responses.WriteAsync(
                            new()
                            {
                                Subscription = subscription,
                                Heartbeat = new() { Revision = revision },
                            },
                            ending.Token
                        );
                    }

                    writing.Release();
                }
            } while (!reading.IsCompleted && !await AreThereAsync(stop));
        }
        finally
        {
            await ending.CancelAsync();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        throw reading.Exception?.InnerException as RpcException
            ?? new RpcException(new Status(StatusCode.Unavailable, "The servers can be reached again."));

        async Task ReadAsync()
        {
            while (await requests.MoveNext(ending.Token))
            {
                var request = requests.Current;
                if (request.RequestCase == WatchConfigRequest.RequestOneofCase.Subscribe)
                {
                    // A view counts only while it is written, so it must not wait behind a heartbeat once it is parsed.
                    await writing.WaitAsync(ending.Token);
                    await responses.WriteAsync(
                        await KnownAsync(request.Subscribe, revisions, ending.Token),
                        ending.Token
                    );
                    writing.Release();
                }
                else if (request.RequestCase == WatchConfigRequest.RequestOneofCase.Unsubscribe)
                {
                    revisions.TryRemove(request.Unsubscribe.Subscription, out _);
                }
            }
        }
    }

    /// <summary>
    /// The answer to a subscription while the servers are unreachable. If the view is unknown, the process gets an
    /// error and does not wait for it.
    /// </summary>
    private async Task<WatchConfigResponse> KnownAsync(
        WatchConfigRequest.Types.Subscribe asked,
        System.Collections.Concurrent.ConcurrentDictionary<int, long> revisions,
        CancellationToken stop
    )
    {
        var view = asked.View ?? new ViewId();
        if (await store.RecallAsync(View, view, EffectiveConfiguration.Parser, stop) is not { } known)
        {
            return Away(asked, $"the agent has never seen {view.Application}/{view.Environment}");
        }

        if (known.Version != asked.KnownVersion && known.Revision < asked.KnownRevision)
        {
            // The agent's disk was full, or the process got its view elsewhere. It must not go back to an older
            // release.
            return Away(asked, $"the agent has only an older release of {view.Application}/{view.Environment}");
        }

        // A process may use any number of subscriptions. Those that no server would accept get no heartbeats.
        if (revisions.Count < ConfigTable.SubscriptionsMax || revisions.ContainsKey(asked.Subscription))
        {
            revisions[asked.Subscription] = known.Revision;
        }

        return new() { Subscription = asked.Subscription, Full = known };
    }

    private static WatchConfigResponse Away(WatchConfigRequest.Types.Subscribe asked, string problem) =>
        new()
        {
            Subscription = asked.Subscription,
            Refusal = new()
            {
                Error = new()
                {
                    Code = CallErrors.ServersAway,
                    Message = $"The servers cannot be reached, and {problem}.",
                },
            },
        };

    /// <summary>Streams share a probe. Thousands of failing calls would keep the agent busy during an outage.</summary>
    private Task<bool> AreThereAsync(CancellationToken stop)
    {
        lock (_probeLock)
        {
            _probe = _probe is { IsCompleted: false } ? _probe : ProbeAsync(lifetime.ApplicationStopping);
            return _probe.WaitAsync(stop);
        }
    }

    /// <summary>
    /// Whether a server answers at all; the answer does not matter. All hosts ask again and again, so the call must be
    /// cheap. A call for configurations would wait for a place, and a busy server would then seem to be away.
    /// </summary>
    private async Task<bool> ProbeAsync(CancellationToken stop)
    {
        try
        {
            await _registry
                .ListServicesAsync(
                    new() { Prefix = NoServices, After = NoServices },
                    new CallOptions(upstream.Headers, DateTime.UtcNow + upstream.ProbeTimeout, stop)
                )
                .ResponseAsync;
        }
        catch (ConcordException error) when (Upstream.IsAway(error))
        {
            upstream.Away(error.Message);
            return false;
        }
        catch (ConcordException)
        {
            // A refusal is an answer too.
        }

        upstream.Back();
        return true;
    }
}
