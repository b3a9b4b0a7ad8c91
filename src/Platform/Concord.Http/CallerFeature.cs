using Concord.Mvcc.Auth;

namespace Concord.Http;

/// <summary>
/// The caller of a request, as the gate has identified it. The feature is missing if access was not checked at that
/// moment.
/// </summary>
public sealed record CallerFeature(Caller Caller);

public static class CallerFeatures
{
    public static Caller? Caller(this HttpContext http) => http.Features.Get<CallerFeature>()?.Caller;
}
