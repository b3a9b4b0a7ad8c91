using System.Globalization;
using Concord.Protocol;
using Grpc.Core;

namespace Concord.Client.Connection;

/// <summary>
/// Exponential backoff with full jitter: the wait is a random time between zero and a bound. So clients that lost the
/// same server at the same moment return at different times. The bound doubles with each round over all endpoints, not
/// with each attempt. So a healthy second endpoint is found within the first bound.
/// </summary>
internal static class Backoff
{
    /// <summary>The standard trailer of gRPC for the time after which a refused call may be repeated.</summary>
    private const string PushbackTrailer = "grpc-retry-pushback-ms";

    /// <summary>
    /// The wait that a server has asked for, and up to half as much again. Null if it gave no hint. A long hint is
    /// shortened so that the jitter still fits below <paramref name="max"/>.
    /// </summary>
    public static TimeSpan? Hinted(Exception failure, TimeSpan max) =>
        failure is ConcordServerException { InnerException: RpcException refusal }
        && int.TryParse(refusal.Trailers.GetValue(PushbackTrailer), CultureInfo.InvariantCulture, out var ms)
        && ms > 0
            ? TimeSpan.FromMilliseconds(Math.Min(ms, max.TotalMilliseconds / 1.5))
                * (1 + (Random.Shared.NextDouble() / 2))
            : null;

    public static TimeSpan Wait(int failures, int endpoints, TimeSpan min, TimeSpan max) =>
        Bound(failures, endpoints, min, max) * Random.Shared.NextDouble();

    public static TimeSpan Bound(int failures, int endpoints, TimeSpan min, TimeSpan max) =>
        RetryDelay.After(((failures - 1) / endpoints) + 1, min, max);
}
