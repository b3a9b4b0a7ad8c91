using Concord.Client.Balancing;
using Concord.Gateway.Routes;
using Concord.Gateway.Telemetry;
using Microsoft.AspNetCore.Http.Timeouts;
using Yarp.ReverseProxy.Forwarder;

namespace Concord.Gateway.Proxying;

/// <summary>
/// Chooses the instance for each attempt, and makes the retries. It replaces the proxy's own load balancing. That is
/// skipped if there is only one destination, which may be in maintenance, and it does not learn how requests end.
/// </summary>
internal sealed class BalancingMiddleware(
    RequestDelegate next,
    ActiveRoutes routes,
    GatewayTelemetry telemetry,
    StalledUploads uploads,
    TimeProvider time,
    ILogger<BalancingMiddleware> log
)
{
    /// <summary>How long a request waits if its route is so new that the instances are not known yet.</summary>
    private static readonly TimeSpan ReadyTimeLimit = TimeSpan.FromSeconds(2);

    public async Task InvokeAsync(HttpContext context)
    {
        var started = time.GetTimestamp();
        var entry = routes.Find(context.GetRouteModel().Config);
        if (entry.Route.PreserveHost && HostHeader.FaultOf(context.Request.Headers.Host.ToString()) is { } fault)
        {
            await Problem.WriteAsync(context, StatusCodes.Status400BadRequest, fault).ConfigureAwait(false);
            telemetry.Ended(entry, context, time.GetElapsedTime(started));
            return;
        }

        if (entry.Rate?.TryTake(time) == false)
        {
            context.Response.Headers.RetryAfter =
                $"{Math.Max(1, (int)Math.Ceiling(entry.Route.RateLimit!.Per.TotalSeconds))}";
            await Problem
                .WriteAsync(context, StatusCodes.Status429TooManyRequests, "Too many requests; try again later.")
                .ConfigureAwait(false);
            telemetry.Ended(entry, context, time.GetElapsedTime(started));
            return;
        }

        if (!entry.Backend.Ready.IsCompleted)
        {
            await entry
                .Backend.Ready.WaitAsync(ReadyTimeLimit, time, context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        try
        {
            await SendAsync(context, entry).ConfigureAwait(false);
            if (
                !context.Response.HasStarted
                && context.Features.Get<IHttpRequestTimeoutFeature>()
                    is { RequestTimeoutToken.IsCancellationRequested: true }
            )
            {
                context.Response.Clear();
                await Problem
                    .WriteAsync(
                        context,
                        StatusCodes.Status504GatewayTimeout,
                        $"'{entry.Route.Service}' did not answer in time."
                    )
                    .ConfigureAwait(false);
            }
        }
        finally
        {
            telemetry.Ended(entry, context, time.GetElapsedTime(started));
        }
    }

    private async Task SendAsync(HttpContext context, RouteEntry entry)
    {
        var pool = entry.Backend.Pool;
        pool.RetryBudget.Deposit();
        var attempt = new Attempt(RequestReplay.Of(context, time), pool.RetryBudget, entry.Route.Retries.Attempts)
        {
            PreservesHost = entry.Route.PreserveHost,
        };
        context.Features.Set(attempt);
        var selection = new SelectionContext
        {
            Key = RequestSplitKey.Request(context, entry.Backend.SplitBy, entry.Route.Service),
        };
        List<PoolEndpoint>? tried = null;
        while (true)
        {
            if (!pool.TryPick(selection, out var pick))
            {
                if (entry.Warnings.TryTake(time, out var before))
                {
                    GatewayLog.NoInstance(log, entry.Route.Name, entry.Route.Service, before);
                }

                await Problem
                    .WriteAsync(
                        context,
                        StatusCodes.Status503ServiceUnavailable,
                        $"No instance of '{entry.Route.Service}' can be called."
                    )
                    .ConfigureAwait(false);
                return;
            }

            var outcome = CallOutcome.Failure;
            IForwarderErrorFeature? error = null;
            try
            {
                context.GetReverseProxyFeature().AvailableDestinations = entry.Backend.DestinationOf(pick.Endpoint);
                using var upload = uploads.Watch(context, attempt, pick.Endpoint);
                await attempt.WaitAsync(context, next, pick.Endpoint.GivenUp).ConfigureAwait(false);
                error = context.Features.Get<IForwarderErrorFeature>();
                outcome = attempt.OutcomeOf(context, error);
            }
            finally
            {
                attempt.Connection = null;
                if (attempt.IsUsersFault(outcome, error))
                {
                    pick.Withdraw();
                }
                else
                {
                    pick.Complete(outcome);
                }
            }

            var reason = attempt.IsGivenUp
                ? "its instance is critical"
                : error?.Error.ToString() ?? $"status {context.Response.StatusCode}";
            if (!attempt.TryAgain(context, error))
            {
                if (
                    error is not null
                    && outcome != CallOutcome.Abandoned
                    && entry.Warnings.TryTake(time, out var before)
                )
                {
                    GatewayLog.Failed(
                        log,
                        entry.Route.Name,
                        pick.Endpoint.Instance.Id,
                        attempt.Retries + 1,
                        $"{reason}: {error.Exception?.Message}",
                        before
                    );
                }

                return;
            }

            GatewayLog.Retried(log, entry.Route.Name, attempt.Retries, pick.Endpoint.Instance.Id, reason);
            telemetry.Retried(
                entry,
                error is null ? "status"
                    : Attempt.WasNothingSent(error) ? "connection"
                    : "failure"
            );
            (tried ??= []).Add(pick.Endpoint);
            selection = selection with { Avoid = tried };
        }
    }
}
