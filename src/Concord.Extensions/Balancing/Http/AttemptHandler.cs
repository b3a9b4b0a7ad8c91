using Concord.Client.Balancing;
using Concord.Client.Balancing.Following;

namespace Concord.Extensions.Balancing.Http;

/// <summary>
/// Runs inside of all retries and hedges. It chooses the instance for one attempt, sends the request there, and reports
/// the outcome to the pool. The call counts as active until the headers of the answer arrive; the time for the body
/// does not depend on the instance alone.
/// </summary>
internal sealed class AttemptHandler(ServiceDirectory directory, ConcordHttpBalancingOptions options)
    : DelegatingHandler
{
    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    ) =>
        request.RequestUri is { IsAbsoluteUri: true } address && options.Target(address) is { } target
            ? SendAsync(request, address, target, isSynchronous: false, cancellationToken)
            : base.SendAsync(request, cancellationToken);

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        request.RequestUri is { IsAbsoluteUri: true } address && options.Target(address) is { } target
            ? SendAsync(request, address, target, isSynchronous: true, cancellationToken).GetAwaiter().GetResult()
            : base.Send(request, cancellationToken);

    /// <summary>A synchronous attempt runs on the caller's thread, so its task is complete on return.</summary>
    private async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        Uri address,
        PoolTarget target,
        bool isSynchronous,
        CancellationToken cancellationToken
    )
    {
        var pool = isSynchronous
            ? GetFilled(target, cancellationToken)
            : await directory.GetFilledAsync(target, cancellationToken).ConfigureAwait(false);
        var attempts = request.Options.TryGetValue(CallAttempts.Option, out var shared) ? shared : new CallAttempts();
        var (isAllowed, isHedge) = attempts.TryBegin(pool.RetryBudget);
        if (!isAllowed)
        {
            BalancingRefusals.Add(target.Service);
            // If a hedged attempt is refused, the running attempt must continue, so this one fails like any other. If a
            // retry is refused, the call ends.
            var refused = new RetryRefusedException(target.Service);
            throw isHedge ? new HttpRequestException(refused.Message, refused) : refused;
        }

        var (failure, fault, status) = ((string?)"no answer", (Exception?)null, (System.Net.HttpStatusCode?)null);
        try
        {
            var context = new SelectionContext
            {
                Key = BalancedRequests.KeyOf(request) ?? options.Key?.Invoke(request) ?? CallSplitKey.Of(request, pool),
                Split = options.Split?.Invoke(request),
                Avoid = attempts.Tried,
            };
            if (!pool.TryPick(context, out var pick))
            {
                throw new HttpRequestException(HttpRequestError.NameResolutionError, Missing(target, pool));
            }

            attempts.Goes(pick.Endpoint);
            BalancedRequests.SetEndpoint(request, pick.Endpoint);
            var outcome = CallOutcome.Failure;
            try
            {
                Direct(request, address, target, pick.Endpoint);
                var response = isSynchronous
                    ? base.Send(request, cancellationToken)
                    : await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
                status = response.StatusCode;
                outcome = (int)response.StatusCode >= 500 ? CallOutcome.Failure : CallOutcome.Success;
                failure = outcome == CallOutcome.Success ? null : $"{(int)response.StatusCode} of {pick.Endpoint}";
                return response;
            }
            catch (Exception error)
            {
                outcome = OutcomeOf(error);
                (failure, fault) = ($"{error.Message} ({pick.Endpoint})", error);
                throw;
            }
            finally
            {
                pick.Complete(outcome);
                // The same request may be sent again, and then needs the service's address.
                request.RequestUri = address;
            }
        }
        finally
        {
            attempts.End(failure, fault, status);
        }
    }

    private EndpointPool GetFilled(PoolTarget target, CancellationToken cancellationToken) =>
        directory.GetFilledAsync(target, cancellationToken).AsTask().GetAwaiter().GetResult();

    private void Direct(HttpRequestMessage request, Uri address, PoolTarget target, PoolEndpoint endpoint)
    {
        // For a scheme such as grpc, use the scheme of the request. If that has several (https+http), use the last one,
        // which is the simplest.
        var scheme = endpoint.Address.Scheme is "http" or "https"
            ? endpoint.Address.Scheme
            : address.Scheme[(address.Scheme.LastIndexOf('+') + 1)..];
        request.RequestUri = new UriBuilder(address)
        {
            Scheme = scheme,
            Host = endpoint.Address.Host,
            Port = endpoint.Address.Port,
        }.Uri;
        if (options.UseServiceNameAsHost)
        {
            request.Headers.Host ??= target.Service;
        }
    }

    private static CallOutcome OutcomeOf(Exception error) =>
        error switch
        {
            // The HTTP handler has only one timeout of its own: the one for connecting.
            OperationCanceledException canceled => canceled.GetBaseException() is TimeoutException
                ? CallOutcome.ConnectionFailure
                : CallOutcome.Abandoned,
            HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError
                    or HttpRequestError.NameResolutionError
                    or HttpRequestError.SecureConnectionError
                    or HttpRequestError.ProxyTunnelError,
            } => CallOutcome.ConnectionFailure,
            _ => CallOutcome.Failure,
        };

    private static string Missing(PoolTarget target, EndpointPool pool)
    {
        if (!pool.Filled.IsCompleted)
        {
            return $"The instances of '{target.Service}' are not known yet: "
                + $"no server answered, and there is no last known good file.";
        }

        var what = target.EndpointName is { } name ? $" with an endpoint '{name}'" : "";
        var schemes =
            target.Schemes.Length > 0 ? $" for {target.Schemes.Replace("+", " or ", StringComparison.Ordinal)}" : "";
        return $"No instance of '{target.Service}'{what}{schemes} may be called ({pool.Endpoints.Count} known). "
            + $"'concord service show {target.Service}' shows their states.";
    }
}
