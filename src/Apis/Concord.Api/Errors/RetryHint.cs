using System.Globalization;

namespace Concord.Api.Errors;

/// <summary>Tells a refused client when and where to try again.</summary>
public static class RetryHint
{
    /// <summary>The trailer of gRPC's retry design (gRFC A6).</summary>
    public const string GrpcTrailer = "grpc-retry-pushback-ms";

    /// <summary>It varies, so that clients that were refused together do not return together.</summary>
    public static string Milliseconds => Random.Shared.Next(500, 1500).ToString(CultureInfo.InvariantCulture);

    /// <summary>Adds Retry-After to the status 429, and closes after 503, whichever protocol writes them.</summary>
    public static void AddTo(HttpResponse response) =>
        response.OnStarting(
            static state =>
            {
                if (state is HttpResponse { StatusCode: StatusCodes.Status429TooManyRequests } refusal)
                {
                    refusal.Headers.TryAdd("Retry-After", "1");
                }
                else if (state is HttpResponse { StatusCode: StatusCodes.Status503ServiceUnavailable } unavailable)
                {
                    CloseHttp1(unavailable);
                }

                return Task.CompletedTask;
            },
            response
        );

    /// <summary>A load balancer can choose another member only for a new connection.</summary>
    public static void CloseHttp1(HttpResponse response)
    {
        if (HttpProtocol.IsHttp11(response.HttpContext.Request.Protocol))
        {
            response.Headers.Connection = "close";
        }
    }
}
