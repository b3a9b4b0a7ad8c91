namespace Concord.Extensions.Balancing.Http;

/// <summary>Runs around all retries and hedges, once for each call.</summary>
internal sealed class CallHandler : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        var attempts = new CallAttempts();
        request.Options.Set(CallAttempts.Option, attempts);
        try
        {
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (RetryRefusedException refused)
        {
            throw LastFailure(attempts, refused);
        }
    }

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var attempts = new CallAttempts();
        request.Options.Set(CallAttempts.Option, attempts);
        try
        {
            return base.Send(request, cancellationToken);
        }
        catch (RetryRefusedException refused)
        {
            throw LastFailure(attempts, refused);
        }
    }

    private static HttpRequestException LastFailure(CallAttempts attempts, RetryRefusedException refused) =>
        new(
            $"{refused.Message} The last attempt ended with: {attempts.LastFailure ?? "no answer"}",
            attempts.LastError ?? refused,
            attempts.LastStatus
        );
}
