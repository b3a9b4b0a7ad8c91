using Concord.Configuration.Delivery;
using Concord.Configuration.Drafts;
using Concord.Configuration.Model;
using Concord.Configuration.Overview;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Http.Http2;
using Concord.Protocol.V1;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Native.Configs.Rpc;

/// <summary>The gRPC API of the slice.</summary>
public sealed class ConfigsService(
    ConfigAccess access,
    ConfigHub hub,
    FleetInstances fleet,
    LeaderMonitor leader,
    MovableStreams movable,
    TimeProvider time
) : Protocol.V1.Configs.ConfigsBase
{
    private const string GivenUp = "The followed views need too much memory or time after a release. Connect again.";

    public override async Task<ListApplicationsResponse> ListApplications(
        ListApplicationsRequest request,
        ServerCallContext context
    )
    {
        var (applications, next) = await access
            .Reader(context.GetHttpContext())
            .ListApplicationsAsync(
                Page.From(request.Limit, request.After),
                context.CancellationToken,
                request.WithDeleted
            );
        return new()
        {
            Next = next,
            Applications =
            {
                applications.Select(static application => new ListApplicationsResponse.Types.Application
                {
                    Name = application.Name,
                    Environments =
                    {
                        application.Environments.Select(
                            static environment => new ListApplicationsResponse.Types.Environment
                            {
                                Name = environment.Name,
                                Release = environment.Release,
                                Configurations = environment.Configurations,
                                Drafts = environment.Drafts,
                            }
                        ),
                    },
                }),
            },
        };
    }

    public override async Task<SearchResponse> Search(SearchRequest request, ServerCallContext context)
    {
        var (found, more) = await access
            .Reader(context.GetHttpContext())
            .SearchAsync(request.Text, request.Limit, context.CancellationToken);
        return new()
        {
            More = more,
            Matches =
            {
                found.Select(static one => new SearchResponse.Types.Match
                {
                    Id = Messages.Id(one.Head.Path),
                    Key = one.Key,
                    Value = one.Value,
                    Release = one.Head.Release,
                }),
            },
        };
    }

    public override async Task<ListConfigurationsResponse> ListConfigurations(
        ListConfigurationsRequest request,
        ServerCallContext context
    )
    {
        var application = ConfigNames.Application(request.Application, "application");
        var environment =
            request.Environment.Length == 0 ? null : ConfigNames.Environment(request.Environment, "environment");
        var (entries, next) = await access
            .Reader(context.GetHttpContext())
            .ListConfigurationsAsync(
                application,
                environment,
                Page.From(request.Limit, request.After),
                context.CancellationToken,
                request.Release
            );
        CountIds(context, entries.Select(static entry => entry.Path));
        return new()
        {
            Next = next,
            Entries =
            {
                entries.Select(static entry => new ListConfigurationsResponse.Types.Entry
                {
                    Id = Messages.Id(entry.Path),
                    Format = (Format)entry.Format,
                    Release = entry.Release,
                    HasDraft = entry.HasDraft,
                    SizeBytes = entry.SizeBytes,
                }),
            },
        };
    }

    public override async Task<GetConfigurationResponse> GetConfiguration(
        GetConfigurationRequest request,
        ServerCallContext context
    )
    {
        var path = Requests.Path(request.Id);
        var found = await access
            .Reader(context.GetHttpContext())
            .GetDocumentAsync(path, request.Release, context.CancellationToken);
        var (release, document, draft, mark) = found;
        return new()
        {
            Published = document is null
                ? null
                : new()
                {
                    Id = Messages.Id(path),
                    Document = Messages.Document(document),
                    Release = release,
                },
            Draft = draft is null ? null : Messages.Draft(draft with { Mark = mark }),
            Etag = mark.ToString(),
            ForeignNames = { found.ForeignNames },
        };
    }

    public override async Task<Draft> PutDraft(PutDraftRequest request, ServerCallContext context) =>
        Messages.Draft(
            await access
                .Drafts(context.GetHttpContext())
                .PutAsync(
                    Requests.Path(request.Id),
                    Requests.Document(request.Document),
                    request.Author,
                    context.CancellationToken,
                    Requests.Match(request.IfMatch),
                    new(request.Mine, request.Theirs),
                    request.DryRun,
                    new(request.Secret, [])
                )
        );

    public override async Task<Draft> EditDraft(EditDraftRequest request, ServerCallContext context) =>
        request.Revert.Length > 0
            ? await RevertAsync(request, context)
            : Messages.Draft(
                await access
                    .Drafts(context.GetHttpContext())
                    .EditAsync(
                        Requests.Path(request.Id),
                        request.Set,
                        request.Remove,
                        Requests.OptionalFormat(request.Format, "format"),
                        request.Author,
                        context.CancellationToken,
                        Requests.Match(request.IfMatch),
                        !request.HasKeepLists || request.KeepLists,
                        new(request.Secret, request.Plain),
                        new(
                            request.ValueTypes.ToDictionary(
                                static one => one.Key,
                                static one => Requests.Type(one.Value)
                            )
                        )
                    )
            );

    private async Task<Draft> RevertAsync(EditDraftRequest request, ServerCallContext context)
    {
        if (request.Set.Count + request.Remove.Count + request.Secret.Count > 0)
        {
            throw new ConfigException(
                new(ConfigErrorCode.InvalidRequest, "A revert cannot edit other keys.", "revert", "Send two requests.")
            );
        }

        var (path, match) = (Requests.Path(request.Id), Requests.Match(request.IfMatch));
        var drafts = access.Drafts(context.GetHttpContext());
        return Messages.Draft(
            await drafts.RevertAsync(path, request.Revert, request.Author, match, context.CancellationToken)
        );
    }

    public override Task<Draft> PutSecretDraft(PutDraftRequest request, ServerCallContext context) =>
        PutDraft(request, context);

    public override Task<Draft> EditSecretDraft(EditDraftRequest request, ServerCallContext context) =>
        EditDraft(request, context);

    public override Task<Draft> EditTypedDraft(EditDraftRequest request, ServerCallContext context) =>
        EditDraft(request, context);

    public override async Task<DiscardDraftResponse> DiscardDraft(
        DiscardDraftRequest request,
        ServerCallContext context
    ) =>
        new()
        {
            Discarded = await access
                .Drafts(context.GetHttpContext())
                .DiscardAsync(Requests.Path(request.Id), context.CancellationToken, Requests.Match(request.IfMatch)),
        };

    public override async Task<DiffResponse> Diff(DiffRequest request, ServerCallContext context)
    {
        var (changes, textOnly) = await access
            .History(context.GetHttpContext())
            .DiffAsync(
                Requests.Targets(request.Targets),
                request.FromRelease,
                request.ToRelease,
                context.CancellationToken
            );
        CountIds(context, changes.Select(static change => change.Path));
        return new() { Changes = { changes.Select(Messages.Change) }, TextOnly = { textOnly.Select(Messages.Id) } };
    }

    public override async Task<PublishResponse> Publish(PublishRequest request, ServerCallContext context) =>
        Messages.Outcome(
            await access
                .Publisher(context.GetHttpContext())
                .PublishAsync(
                    Requests.Targets(request.Targets, request.Selections),
                    Requests.Release(request),
                    context.CancellationToken
                )
        );

    public override async Task<PublishResponse> Rollback(RollbackRequest request, ServerCallContext context) =>
        Messages.Outcome(
            await access
                .Releases(context.GetHttpContext())
                .RollbackAsync(
                    request.ToRelease,
                    Requests.Targets(request.Targets),
                    Requests.Release(request),
                    context.CancellationToken
                )
        );

    public override async Task<ListReleasesResponse> ListReleases(
        ListReleasesRequest request,
        ServerCallContext context
    )
    {
        var (page, more) = await access
            .History(context.GetHttpContext())
            .ListAsync(
                request.Application,
                request.Environment,
                request.Limit,
                request.Before,
                context.CancellationToken,
                request.Inherited
            );
        return new()
        {
            Releases = { page.Select(static release => Messages.Release(release.Record, release.Revision)) },
            More = more,
        };
    }

    public override async Task<GetReleaseResponse> GetRelease(GetReleaseRequest request, ServerCallContext context)
    {
        var (record, revision, changes, arePruned) = await access
            .History(context.GetHttpContext())
            .GetAsync(request.Number, context.CancellationToken);
        CountIds(context, changes.Select(static change => change.Path));
        return new()
        {
            Release = Messages.Release(record, revision),
            Changes = { changes.Select(Messages.Change) },
            ChangesPruned = arePruned,
        };
    }

    public override async Task<EffectiveConfiguration> GetEffective(
        GetEffectiveRequest request,
        ServerCallContext context
    )
    {
        var render = Requests.OptionalFormat(request.Render, "render");
        var query = new ConfigQuery(Requests.View(request.View, "view"))
        {
            Instance = request.InstanceId.Length == 0 ? null : InstanceIdentity.From(request.InstanceId, "", 0, ""),
        };
        var view = await access
            .Reader(context.GetHttpContext())
            .GetAsync(query, request.Secrets, context.CancellationToken, request.RevealedKey);
        var message = Messages.Effective(view);
        message.Rendered = render is { } format ? ViewRenderer.Render(view, format) : "";
        return message;
    }

    public override async Task<ExplainResponse> Explain(ExplainRequest request, ServerCallContext context)
    {
        var page = SettingsPage.From(request.Contains, request.Skip, request.Limit);
        var explanation = await access
            .Reader(context.GetHttpContext())
            .ExplainAsync(
                new(Requests.View(request.View, "view")),
                request.Key,
                page,
                context.CancellationToken,
                request.WithDetails
            );
        var (view, explained, found) = explanation;
        CountIds(context, explanation.CanaryChanges.Select(static change => change.Path));
        CountIds(
            context,
            explained.SelectMany(static one => one.Hidden.Append(one.Source)).Select(static one => one.Layer.Head.Path)
        );
        return new()
        {
            Entries = { explained.Select(one => Messages.Explained(view, one)) },
            Layers = { view.Layers.Layers.Select(Messages.Layer) },
            Found = found,
            Total = view.Settings.Count,
            Rollout = explanation.Rollout,
            CanaryChanges = { explanation.CanaryChanges.Select(Messages.Change) },
        };
    }

    public override Task<RetryResponse> Retry(RetryRequest request, ServerCallContext context) =>
        new ConfigRetries(access.Store(context.GetHttpContext()), fleet).RetryAsync(request, context.CancellationToken);

    public override async Task<ListInstancesResponse> ListInstances(
        ListInstancesRequest request,
        ServerCallContext context
    )
    {
        var application =
            request.Application.Length == 0 ? null : ConfigNames.Application(request.Application, "application");
        var environment =
            request.Environment.Length == 0 ? null : ConfigNames.Environment(request.Environment, "environment");
        var page = Page.From(request.Limit, request.After);
        var (all, silent) = await fleet.ListAsync(
            access.Store(context.GetHttpContext()),
            application,
            environment,
            context.CancellationToken,
            page
        );
        var (instances, next) = page.Of(all, static instance => instance.Place);
        return new()
        {
            Entries = { instances.Select(Messages.Instance) },
            Next = next,
            Silent = { silent },
        };
    }

    /// <summary>
    /// If this member loses the leader, other members may still have one and publish. So the clients that watch here
    /// are sent to those members. If nobody has a leader, they come back and get the state of this member.
    /// </summary>
    public override async Task Watch(
        IAsyncStreamReader<WatchConfigRequest> requestStream,
        IServerStreamWriter<WatchConfigResponse> responseStream,
        ServerCallContext context
    )
    {
        var leaderLost = leader.Lost;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, leaderLost);
        var http = context.GetHttpContext();
        using var tracked = movable.Track(http, ending);
        var connection = new GrpcWatchConnection(
            hub,
            access.Reader(http),
            http.Features.Get<RequestMemory>(),
            time,
            DirectBody.For(http)
        );
        using var requests = new RequestStream<WatchConfigRequest>(http, requestStream, ending.Token);
        requests.HandleInline(connection.TryTakeShortReport);
        hub.Add(connection);
        var reading = ReadAsync(requests, connection, ending.Token);
        try
        {
            if (await Task.WhenAny(reading, connection.Completion) == reading)
            {
                if (await reading && connection.HasNothingToSend)
                {
                    return;
                }

                // The client has said goodbye by ending its side, but may still listen.
                await connection.Completion.WaitAsync(ending.Token);
            }
        }
        catch (OperationCanceledException) when (tracked.IsMoved)
        {
            context.Status = MovableStreams.Moved;
            return;
        }
        catch (OperationCanceledException)
            when (leaderLost.IsCancellationRequested && !context.CancellationToken.IsCancellationRequested)
        {
            throw StoreFailures.LeaderLost();
        }
        catch (Exception e)
            when (context.CancellationToken.IsCancellationRequested && e is OperationCanceledException or IOException)
        {
            // The client has disconnected.
        }
        finally
        {
            // The reading must not outlive the call. Nothing would count it, and its context serves other calls then.
            var removing = hub.RemoveAsync(connection, isGoodbye: reading.IsCompletedSuccessfully && await reading);
            await ending.CancelAsync();
            await Task.WhenAll(removing, reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (!context.CancellationToken.IsCancellationRequested)
        {
            await connection.Completion;
            context.Status = connection.LacksMemory
                ? throw StoreException.Overloaded(GivenUp)
                : new Status(StatusCode.Unavailable, "The server is stopping; use another member.");
        }
    }

    /// <summary>Counts the ids of overlays before they are made, because their labels take much memory.</summary>
    private static void CountIds(ServerCallContext context, IEnumerable<ConfigPath> paths)
    {
        var bytes = paths.Where(static path => path.IsOverlay).Sum(static path => (long)path.AnswerBytes);
        if (bytes > LeanCall.SmallBytes)
        {
            context.Context().Retain(bytes);
        }
    }

    /// <returns>True if the client has ended its side.</returns>
    private static async Task<bool> ReadAsync(
        RequestStream<WatchConfigRequest> requests,
        GrpcWatchConnection connection,
        CancellationToken cancellation
    )
    {
        while (await requests.ReadAsync() is { } request)
        {
            await connection.TakeAsync(request, cancellation);
        }

        return !cancellation.IsCancellationRequested;
    }
}

/// <summary>
/// Makes values of the slice from messages, and checks them. Errors have the names of the fields in the protocol.
/// </summary>
public static class Requests
{
    public static ConfigPath Path(ConfigurationId? id) =>
        id is null
            ? throw Missing("id", "Name the configuration: application, environment and name.")
            : ConfigPath.From(id.Application, id.Environment, id.Name, id.Selector, "id");

    public static ConfigDocument? Document(Document? document) =>
        document is null
            ? null
            : ConfigDocument.From(ConfigFormats.From((int)document.Format, "document.format"), document.Content) with
            {
                KeepsReferences =
                    document.References == References.Unspecified ? null : document.References == References.Keep,
            };

    public static ConfigFormat? OptionalFormat(Format format, string field) =>
        format == Format.Unspecified ? null : ConfigFormats.From((int)format, field);

    public static ScalarKind Type(SettingType type) =>
        type is >= SettingType.String and <= SettingType.Null
            ? (ScalarKind)(type - 1)
            : throw new ConfigException(
                new(
                    ConfigErrorCode.InvalidRequest,
                    $"A value cannot be set with the type {type}.",
                    "value_types",
                    "Use string, number, boolean or null."
                )
            );

    public static IReadOnlyList<ReleaseTarget> Targets(IEnumerable<Target> targets) =>
        targets
            .Select(static target =>
                ReleaseTarget.From(
                    target.Application,
                    target.Environment,
                    target.Name,
                    target.Selector,
                    target.HasExpectedRelease ? target.ExpectedRelease : null
                ) with
                {
                    OrOlder = target.OrOlder,
                }
            )
            .ToList();

    public static IReadOnlyList<ReleaseTarget> Targets(
        IReadOnlyList<Target> targets,
        IReadOnlyList<Selection> selections
    ) =>
        targets.Count > 0 && selections.Count > 0
            ? throw new ConfigException(
                new(
                    ConfigErrorCode.InvalidRequest,
                    "The request has targets and selections.",
                    "selections",
                    "Send each target as a selection without keys."
                )
            )
            :
            [
                .. Targets(targets),
                .. selections.Select(static one => Targets([one.Target ?? new()])[0] with { Keys = one.Keys }),
            ];

    public static ReleaseRequest Release(PublishRequest request) =>
        new(request.Author, request.Message, request.DryRun, request.OwnOnly, request.IfPlan)
        {
            WithPreview = request.WithPreview,
            Emergency = request.Emergency,
            Confirmed = Confirmations.Of(request.Confirm),
        };

    public static ReleaseRequest Release(RollbackRequest request) =>
        new(request.Author, request.Message, request.DryRun, IfPlan: request.IfPlan)
        {
            WithPreview = request.WithPreview,
            Emergency = request.Emergency,
            Confirmed = Confirmations.Of(request.Confirm),
        };

    public static ViewKey View(ViewId? view, string field) =>
        view is null
            ? throw Missing(field, "Name the view: application and environment.")
            : ViewKey.From(view.Application, view.Environment, view.Names, view.Labels, field, view.Release);

    public static string? Match(string ifMatch) =>
        ifMatch.Length == 0 ? null
        : ifMatch == "*" ? DraftWriter.Overwrite
        : ifMatch;

    private static ConfigException Missing(string field, string remedy) =>
        new(new ConfigError(ConfigErrorCode.InvalidRequest, $"'{field}' is missing.", field, remedy));
}
