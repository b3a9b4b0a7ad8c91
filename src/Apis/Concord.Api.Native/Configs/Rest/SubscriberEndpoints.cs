using Concord.Admission;
using Concord.Api.Native.Registry;
using Concord.Api.Native.Registry.Rest;
using Concord.Api.Native.Rest;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Http.Calls;
using Concord.Store;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;

namespace Concord.Api.Native.Configs.Rest;

/// <summary>Services that follow their settings over HTTP, with server-sent events or long polls.</summary>
internal static class SubscriberEndpoints
{
    /// <summary>Below the idle timeouts of common proxies.</summary>
    private const string DefaultWait = "25s";

    public static void Map(RouteGroupBuilder scope)
    {
        // A newer client adds parameters. An older member that refused them would cut a service off from its settings.
        var app = scope.MapGroup("").WithMetadata(UnknownParameters.Tolerated);
        app.MapGet("/effective/watch", WatchAsync)
            .WithName("WatchEffective")
            .WithMetadata(NativeApi.Rest with { IsSubscription = true })
            .WithTags("Views")
            .WithSummary("Follows the effective configuration as server-sent events")
            .WithDescription(
                "The first event is 'view', or 'delta' if you resume with Last-Event-ID or ?from=. "
                    + "Each change sends a 'delta': first remove the keys in 'removed', then set those in 'set'. "
                    + "With values=typed, each change sends a whole 'view'. "
                    + "A 'heartbeat' is sent after 15 s without events. "
                    + "To resume, pass the id of the last event. If you pass only a revision, you get 'view'."
            )
            .Produces(StatusCodes.Status200OK, contentType: "text/event-stream");
        app.MapPost("/effective/report", ReportAsync)
            .WithName("ReportEffective")
            .WithMetadata(NativeApi.Rest)
            .WithTags("Views")
            .WithSummary("Says what an instance has done with the last event of its stream. Any member takes it")
            .Accepts<ReportBody>("application/json", RestDescription.AnyType)
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
        app.MapPost("/effective/goodbye", SayGoodbye)
            .WithName("LeaveEffective")
            .WithMetadata(NativeApi.Rest)
            .WithTags("Views")
            .WithSummary("Says that an instance has ended on purpose, so that it is not listed as lost");
        app.MapPost("/effective/poll", PollAsync)
            .WithName("PollEffective")
            .WithMetadata(NativeApi.Rest with { IsSubscription = true })
            .WithTags("Views")
            .WithSummary("Waits until the effective configuration differs from that of 'from'")
            .WithDescription(
                "An instance that reports sends its report with every poll. "
                    + "With values=typed, 'base' names the version to which it can apply a 'patch'. "
                    + "With renew=SERVICE/ID and 'generation', the poll renews that registration, "
                    + "first after 'renewIn', and confirms each renewal with a space before its answer."
            )
            .Accepts<ReportBody>(isOptional: true, "application/json", RestDescription.AnyType)
            .Produces<PollBody>()
            .ProducesProblem(StatusCodes.Status503ServiceUnavailable);
    }

    public static ConfigException Invalid(string message, string field, string remedy) =>
        new(new ConfigError(ConfigErrorCode.InvalidRequest, message, field, remedy));

    private static async Task WatchAsync(
        [AsParameters] SubscriberRequest request,
        ConfigHub hub,
        ConfigAccess access,
        LeaderMonitor leader
    )
    {
        var (http, query, known, leaderLost) = (request.Http, request.Query(), request.Known(), leader.Lost);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, leaderLost);
        var connection = new SseConnection(
            http.Response.BodyWriter,
            http.Features.Get<RequestMemory>(),
            http.RequestAborted
        )
        {
            IsTyped = query.IsTyped,
        };
        http.Response.ContentType = "text/event-stream";
        http.Response.Headers.CacheControl = "no-store";
        http.Response.Headers["X-Accel-Buffering"] = "no";
        http.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        hub.Add(connection);
        try
        {
            await access.Reader(http).SubscribeAsync(connection, 0, query, known, http.RequestAborted);
            await connection.Completion.WaitAsync(ending.Token);
            if (connection.LacksMemory && !http.Response.HasStarted)
            {
                throw new StoreException(StoreFailure.TooManyRequests, MemoryBudget.ExhaustedMessage);
            }
        }
        catch (OperationCanceledException) when (leaderLost.IsCancellationRequested)
        {
            // The response ends. Behind a load balancer, the client comes to a member that still gets changes.
        }
        catch (Exception e)
            when (http.RequestAborted.IsCancellationRequested && e is OperationCanceledException or IOException)
        {
            // The client has disconnected.
        }
        finally
        {
            await hub.RemoveAsync(connection).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<NoContent> ReportAsync(
        string app,
        string env,
        [FromQuery] string[]? name,
        string instance,
        ReportRelay relay,
        ConfigAccess access,
        TimeProvider time,
        HttpContext http
    )
    {
        var view = ConfigRequests.View(app, env, name, null, null);
        var report = (await ReadReportAsync(http)).ToModel(time)
            ?? throw Invalid("The report is empty.", "body", "Send 'applied', 'rejected' or both.");
        await relay.ReportAsync(access.Store(http), view, InstanceIdentity.From(instance, "", 0, "").Id, report);
        return TypedResults.NoContent();
    }

    private static NoContent SayGoodbye([AsParameters] SubscriberRequest request, ConfigAccess access)
    {
        var (view, instance) = request.Query();
        instance = instance
            ?? throw Invalid("A goodbye needs the name of its instance.", "instance", "Add ?instance=NAME.");
        access.Reader(request.Http).SayGoodbye(view, instance);
        return TypedResults.NoContent();
    }

    private static async Task PollAsync(
        [AsParameters] SubscriberRequest request,
        [AsParameters] PollRequest asked,
        ConfigAccess access,
        RegistryAccess registry,
        LeaderMonitor leader,
        TimeProvider time
    )
    {
        var (http, query) = (request.Http, request.Query(asked.Validator));
        var body = await ReadReportAsync(http);
        var poll = new Poll(request.Known(), RegistryRest.Wait(asked.Wait ?? DefaultWait))
        {
            Report = WithRetry(body.ToModel(time), asked.Retry),
            WhileWaiting = HeldRegistration.Of(asked, http, registry, time) is { } held ? held.RenewWhileAsync : null,
        };
        if (poll.Report is not null && query.Instance is null)
        {
            throw Invalid("A report needs the name of its instance.", "instance", "Add ?instance=NAME.");
        }

        if (body.Answer is { } told)
        {
            access.Reader(http).Answer(told.Id ?? "", told.Accepted, told.Reason ?? "");
        }

        // Services must be able to start during an outage, so only a poll that waits is refused.
        var waits = poll.Wait > TimeSpan.Zero && poll.Known.Version.Length > 0;
        try
        {
            var answer = waits ? leader.PollAsync(ReadAsync, http.RequestAborted) : ReadAsync(http.RequestAborted);
            await PollAnswer.WriteAsync(http, query, poll, await answer, asked.Base);
        }
        catch (Exception refusal) when (http.Response.HasStarted && refusal is StoreException or ConfigException)
        {
            // The status was sent with a renewal. The client's next poll gets the reason.
            http.Abort();
        }

        Task<PollResult> ReadAsync(CancellationToken end) => access.Reader(http).PollEventAsync(query, poll, end);
    }

    /// <summary>Moves the query parameter <c>retry</c> into the rejection that it belongs to.</summary>
    private static InstanceReport? WithRetry(InstanceReport? report, long? retry) =>
        retry < 0
            ? throw Invalid($"{retry} is not the number of a retry.", "retry", "Copy it from the answer, or give 0.")
        : report is { Rejected: { } rejected } ? report with { Rejected = rejected with { Retry = retry } }
        : report;

    private static async Task<ReportBody> ReadReportAsync(HttpContext http) =>
        await RestRequests.JsonAsync(http.Request, RestJson.Default.ReportBody, http.RequestAborted, new());
}
