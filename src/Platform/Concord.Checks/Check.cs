namespace Concord.Checks;

/// <summary>The kind of a check. The numbers are stored in the server's records.</summary>
public enum CheckKind
{
    Http = 1,
    Tcp = 2,
    Grpc = 3,
}

/// <summary>
/// A check of one instance: what is called, how often, and how many equal results in a row change the state. It was
/// validated when the instance was registered.
/// </summary>
/// <param name="Target">An absolute URL, or host:port for TCP.</param>
/// <param name="GrpcService">The service name in the request to the gRPC health service.</param>
/// <param name="IntervalMs">From the end of one check to the next one.</param>
/// <param name="TimeoutMs">For one check with all redirects.</param>
public sealed record CheckSpec(
    CheckKind Kind,
    string Target,
    string GrpcService,
    int IntervalMs,
    int TimeoutMs,
    int SuccessesBeforePassing,
    int FailuresBeforeCritical
);

/// <summary>What an HTTP check sends in place of a plain GET. It was validated at the registration.</summary>
/// <param name="Headers">They are often credentials, and so is the body.</param>
public sealed record ProbeRequest(string Method, IReadOnlyList<KeyValuePair<string, string>> Headers, string Body)
{
    public static ProbeRequest Get { get; } = new("GET", [], "");

    /// <summary>The target's certificate is not verified. This also applies to a gRPC check.</summary>
    public bool TrustsAnyCertificate { get; init; }
}

/// <summary>The possible results of a check. The numbers are those of the instance states in the protocol.</summary>
public enum CheckState
{
    Passing = 2,
    Warning = 3,
    Critical = 4,
}

/// <summary>The result of one check.</summary>
/// <param name="Reason">
/// Tells people why the instance is not passing. It never contains what the target answered, because people who may see
/// a service are not always allowed to see that answer.
/// </param>
public readonly record struct ProbeResult(CheckState State, string Reason)
{
    /// <summary>The length of a sentence. The servers refuse longer reasons.</summary>
    public const int ReasonCharactersMax = 512;

    public static ProbeResult Passing { get; } = new(CheckState.Passing, "");

    /// <param name="reason">A long one is cut, because it may quote a name that the target has chosen.</param>
    public static ProbeResult Critical(string reason) =>
        new(CheckState.Critical, reason is { Length: > ReasonCharactersMax } ? reason[..ReasonCharactersMax] : reason);
}

/// <summary>
/// Counts the results of one instance. Only several equal results in a row change its state. So one lost packet is not
/// an outage, and one lucky answer does not end one.
/// </summary>
public sealed class CheckThreshold(CheckSpec check)
{
    private int _successes;
    private int _failures;

    /// <summary>The state that the instance should have now, or null if its state can stay.</summary>
    /// <param name="isCritical">The instance is critical now.</param>
    public CheckState? Next(bool isCritical, CheckState found)
    {
        if (found == CheckState.Critical)
        {
            _successes = 0;
            _failures++;
            return _failures >= check.FailuresBeforeCritical ? CheckState.Critical : null;
        }

        _failures = 0;
        _successes++;

        // An instance that is starting has not failed before, so its first success is enough.
        return !isCritical || _successes >= check.SuccessesBeforePassing ? found : null;
    }
}
