using Concord.Client.Balancing.Health;
using Concord.Client.Registry;

namespace Concord.Client.Balancing;

/// <summary>
/// One instance, as a caller sees it: its address, and what was learned from calls to it. It lives as long as the
/// instance's registration, and survives changes of the list and the policy.
/// </summary>
#pragma warning disable CA1001 // Its token source has no timer, so there is nothing to free.
public sealed class PoolEndpoint
#pragma warning restore CA1001
{
    /// <summary>
    /// The weight of one call in the failure rate. Two failures in a row have an effect, and five successes reduce it
    /// to a third.
    /// </summary>
    private const double FailureWeight = 0.2;

    private readonly DecayingAverage _latency = new();
    private readonly DecayingAverage _failures = new();
    private ServiceInstance _instance;
    private CancellationTokenSource _givenUp = new();
    private int _active;

    /// <param name="address">The endpoint of the instance that is called.</param>
    public PoolEndpoint(ServiceInstance instance, ServiceEndpoint address)
    {
        ArgumentNullException.ThrowIfNull(instance);
        ArgumentNullException.ThrowIfNull(address);
        _instance = instance;
        Address = address;
        Uri = new Uri(address.Url);
        // Only the id counts, so an instance that comes back keeps its keys, even at another address.
        Hash = StableHash.Of(instance.Id);
        Health = new EndpointHealth();
    }

    public ServiceEndpoint Address { get; }

    /// <summary>The address, with its scheme.</summary>
    public Uri Uri { get; }

    /// <summary>The instance, with the data that the registry sent last.</summary>
    public ServiceInstance Instance => Volatile.Read(ref _instance);

    /// <summary>The hash of the instance's id; see <see cref="StableHash"/>.</summary>
    public ulong Hash { get; }

    /// <summary>The number of calls from this process that are in flight.</summary>
    public int Active => Volatile.Read(ref _active);

    /// <summary>True while the endpoint gets no calls because earlier calls to it failed.</summary>
    public bool IsEjected => Health.IsEjected;

    /// <summary>
    /// Fires when the registry has shown the instance as critical for some seconds while others are healthy. Callers
    /// that wait for its answer to a repeatable request should then ask another instance: the connections to a frozen
    /// or lost host stay open, but no answer comes.
    /// </summary>
    public CancellationToken GivenUp => Volatile.Read(ref _givenUp).Token;

    internal EndpointHealth Health { get; }

    /// <summary>
    /// The latency of calls, in seconds; 0 if it is unknown. It rises at once and falls slowly ("peak"). It also falls
    /// while no calls are made, so that an instance that was slow is tried again.
    /// </summary>
    public double LatencySeconds(TimeSpan now, TimeSpan decay) => _latency.Read(now, decay);

    /// <summary>
    /// The share of recent calls that failed, 0 to 1. It falls while no calls are made. Failed calls are often fast. So
    /// without this value, policies that compare load and latency would prefer an instance whose calls all fail.
    /// </summary>
    public double FailureRate(TimeSpan now, TimeSpan decay) => _failures.Read(now, decay);

    /// <summary>Adds one finished call to the averages.</summary>
    public void Learn(TimeSpan latency, CallOutcome outcome, TimeSpan now, TimeSpan decay)
    {
        var known = _latency.Read(now, decay);
        if (outcome == CallOutcome.Success || latency.TotalSeconds > known)
        {
            // A failed or abandoned call took at least this long. It can show that the instance is slow, but not that
            // it is fast.
            if (outcome == CallOutcome.Success || known > 0)
            {
                _latency.ObservePeak(latency.TotalSeconds, now, decay);
            }
        }
        else if (outcome != CallOutcome.Abandoned && known > 0)
        {
            // The instance was called, so its known latency must not decay as if there were no calls.
            _latency.ObservePeak(known, now, decay);
        }

        if (outcome != CallOutcome.Abandoned)
        {
            _failures.ObserveCounted(outcome == CallOutcome.Success ? 0 : 1, FailureWeight, now, decay);
        }
    }

    /// <summary>Containers on one host have different addresses, but they register through the same agent.</summary>
    internal bool SharesHostWith(PoolEndpoint other) =>
        Address.Host == other.Address.Host || (Instance.Node is { Length: > 0 } node && node == other.Instance.Node);

    /// <summary>Counts one more call. The pool does this for its callers.</summary>
    internal void Enter() => Interlocked.Increment(ref _active);

    internal void Leave() => Interlocked.Decrement(ref _active);

    internal Task GiveUpAsync() => Interlocked.Exchange(ref _givenUp, new()).CancelAsync();

    internal void Update(ServiceInstance instance) => Volatile.Write(ref _instance, instance);

    public override string ToString() => $"{Instance.Key} at {Address.Url}";
}
