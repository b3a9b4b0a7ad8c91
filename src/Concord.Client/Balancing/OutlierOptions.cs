namespace Concord.Client.Balancing;

/// <summary>
/// Decides when an endpoint is ejected because calls to it fail. The rules are Envoy's, and so are the defaults, unless
/// a comment here says otherwise.
/// </summary>
public sealed record OutlierOptions
{
    /// <summary>This many consecutive failures of any kind eject an endpoint. 0: they do not.</summary>
    public int ConsecutiveFailures { get; init; } = 5;

    /// <summary>
    /// This many consecutive connection failures eject an endpoint. 0: they only count as failures. The number is
    /// smaller than for other failures, because a failed connection is a clear sign that nothing runs there. This finds
    /// instances that the registry has not removed yet.
    /// </summary>
    public int ConsecutiveConnectionFailures { get; init; } = 3;

    /// <summary>
    /// Success rates are compared once per interval. Each interval without an ejection shortens an endpoint's next
    /// ejection.
    /// </summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// A success rate is an outlier if it is this many standard deviations below the mean. 0: rates are not compared.
    /// </summary>
    public double SuccessRateDeviations { get; init; } = 1.9;

    /// <summary>
    /// An outlier must also be at least this far below the mean. Envoy does not have this rule. Without it, one failure
    /// in an interval without others would eject an instance.
    /// </summary>
    public double SuccessRateMargin { get; init; } = 0.05;

    /// <summary>
    /// Rates are compared only if at least this many endpoints can be compared. The mean of fewer endpoints is not
    /// reliable.
    /// </summary>
    public int SuccessRateEndpoints { get; init; } = 5;

    /// <summary>The rate of an endpoint is compared only if it had this many calls in the interval.</summary>
    public int SuccessRateRequests { get; init; } = 100;

    /// <summary>The duration of the first ejection. The n-th consecutive ejection is n times as long.</summary>
    public TimeSpan BaseEjectionTime { get; init; } = TimeSpan.FromSeconds(30);

    public TimeSpan MaxEjectionTime { get; init; } = TimeSpan.FromSeconds(300);

    /// <summary>
    /// At most this percentage of the endpoints is ejected at the same time, but one endpoint always may be. Envoy's 10
    /// % is made for hundreds of hosts with a control plane that removes dead ones. Here, it must be possible that one
    /// of three zones fails at once.
    /// </summary>
    public int MaxEjectionPercent { get; init; } = 50;

    /// <summary>
    /// A call that its caller gave up counts as failed if it had lasted this long. Shorter calls were cancelled for
    /// reasons of the caller. Longer ones are the only sign of an instance that accepts calls and never answers.
    /// </summary>
    public TimeSpan AbandonedAfter { get; init; } = TimeSpan.FromSeconds(2);

    internal IEnumerable<string> Faults()
    {
        if (ConsecutiveFailures < 0)
        {
            yield return $"{nameof(ConsecutiveFailures)} is {ConsecutiveFailures}: "
                + $"set 1 or more, or 0 to switch it off.";
        }

        if (ConsecutiveConnectionFailures < 0)
        {
            yield return $"{nameof(ConsecutiveConnectionFailures)} is {ConsecutiveConnectionFailures}: "
                + $"set 1 or more, or 0 to switch it off.";
        }

        if (Interval <= TimeSpan.Zero)
        {
            yield return $"{nameof(Interval)} is {Interval}: set a positive time.";
        }

        if (BaseEjectionTime <= TimeSpan.Zero || MaxEjectionTime < BaseEjectionTime)
        {
            yield return $"{nameof(BaseEjectionTime)} ({BaseEjectionTime}) must be "
                + $"positive and at most {nameof(MaxEjectionTime)} ({MaxEjectionTime}).";
        }

        if (MaxEjectionPercent is < 0 or > 100)
        {
            yield return $"{nameof(MaxEjectionPercent)} is {MaxEjectionPercent}: set 0 to 100.";
        }
    }
}
