using System.Globalization;

namespace Concord.Api.Errors;

/// <summary>Tells a client that was refused for overload when to try again.</summary>
public static class RetryHint
{
    /// <summary>The trailer of gRPC's retry design (gRFC A6).</summary>
    public const string GrpcTrailer = "grpc-retry-pushback-ms";

    /// <summary>It varies, so that clients that were refused together do not return together.</summary>
    public static string Milliseconds => Random.Shared.Next(500, 1500).ToString(CultureInfo.InvariantCulture);

    /// <summary>Adds Retry-After to a response with the status 429, whichever protocol writes it.</summary>
    public static void AddTo(HttpResponse response) =>
        response.OnStarting(
            static state =>
            {
                if (state is HttpResponse { StatusCode: StatusCodes.Status429TooManyRequests } refusal)
                {
                    refusal.Headers.TryAdd("Retry-After", "1");
                }

                return Task.CompletedTask;
            },
            response
        );
}
