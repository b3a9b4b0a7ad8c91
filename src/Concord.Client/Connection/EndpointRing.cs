namespace Concord.Client.Connection;

/// <summary>
/// The endpoints and their health. Single calls are spread over the healthy ones. All streams use the same endpoint,
/// and leave it together when a call finds that it fails. An endpoint that fails is avoided for some time, which
/// doubles with each consecutive failure. After that time, one call tries the endpoint. The others avoid it until that
/// call has succeeded.
/// </summary>
/// <remarks>
/// An endpoint is avoided, not excluded: if all endpoints are avoided, the one whose time ends first is used. So a
/// client that reaches no server keeps trying, and the next call finds the first server that is back.
/// </remarks>
internal sealed class EndpointRing
{
    /// <summary>No endpoint has failed for this call yet.</summary>
    public static readonly IReadOnlySet<int> None = new HashSet<int>();

    /// <summary>If an endpoint has answered within this time, it is assumed to be reachable.</summary>
    private static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(1);

    /// <summary>The timestamp of an endpoint that has not answered yet.</summary>
    private const long Never = long.MinValue;

    private readonly Lock _gate = new();
    private readonly Uri[] _endpoints;
    private readonly ConcordClientOptions _options;
    private readonly int[] _failures;

    /// <summary>The timestamps until which the endpoints are avoided; 0 for a healthy one.</summary>
    private readonly long[] _asideUntil;

    /// <summary>True while one call tries whether the endpoint works again.</summary>
    private readonly bool[] _onTrial;

    /// <summary>Timestamps of the last answers.</summary>
    private readonly long[] _answered;

    /// <summary>Cancelled, and replaced by a new one, when an endpoint does not answer.</summary>
    private readonly CancellationTokenSource[] _silent;

    private int _current;
    private int _next;

    public EndpointRing(ConcordClientOptions options)
    {
        _options = options;
        _endpoints = [.. options.Endpoints];
        _failures = new int[_endpoints.Length];
        _asideUntil = new long[_endpoints.Length];
        _onTrial = new bool[_endpoints.Length];
        _answered = new long[_endpoints.Length];
        Array.Fill(_answered, Never);
        _silent = [.. _endpoints.Select(_ => new CancellationTokenSource())];
        _current = options.SpreadOverEndpoints ? Random.Shared.Next(_endpoints.Length) : 0;
        _next = _current;
    }

    /// <summary>Raised with the index of an endpoint each time a call or a stream blames it.</summary>
    public event Action<int>? Failed;

    public int Count => _endpoints.Length;

    public IReadOnlyList<Uri> All => _endpoints;

    /// <summary>The endpoint of the streams.</summary>
    public int CurrentIndex => Volatile.Read(ref _current);

    public Uri this[int index] => _endpoints[index];

    /// <summary>The endpoint for a single call. Null if all endpoints have already failed for this call.</summary>
    public int? Next(IReadOnlySet<int> tried)
    {
        if (tried.Count == _endpoints.Length)
        {
            return null;
        }

        lock (_gate)
        {
            var now = _options.TimeProvider.GetTimestamp();
            var chosen = Preferred_NeedsGate(_options.SpreadOverEndpoints ? _next : _current, tried, now);
            if (_options.SpreadOverEndpoints)
            {
                _next = (chosen + 1) % Count;
            }

            if (_failures[chosen] > 0 && _asideUntil[chosen] <= now)
            {
                // If the caller gives up this call, another call tries the endpoint, after the time that an attempt may
                // take.
                _asideUntil[chosen] = now + ToTimestamp(2 * _options.ConnectTimeout);
                _onTrial[chosen] = true;
            }

            return chosen;
        }
    }

    /// <summary>True if the endpoint has answered and has not failed since then.</summary>
    public bool IsProven(int index) =>
        Volatile.Read(ref _answered[index]) != Never && Volatile.Read(ref _failures[index]) == 0;

    /// <summary>True if the endpoint has answered within the last second and has not failed since then.</summary>
    public bool IsFresh(int index) =>
        IsProven(index) && _options.TimeProvider.GetElapsedTime(Volatile.Read(ref _answered[index])) < FreshFor;

    /// <summary>True if the endpoint has ever answered.</summary>
    public bool IsKnown(int index) => Volatile.Read(ref _answered[index]) != Never;

    /// <summary>The time since its last answer.</summary>
    public TimeSpan SilentFor(int index) =>
        IsKnown(index) ? _options.TimeProvider.GetElapsedTime(Volatile.Read(ref _answered[index])) : TimeSpan.MaxValue;

    /// <summary>Notes that the endpoint is reachable. It may still not work.</summary>
    public void Heard(int index)
    {
        // With one endpoint the time does not matter, as there is no other to use.
        if (Count > 1 || !IsKnown(index))
        {
            Volatile.Write(ref _answered[index], _options.TimeProvider.GetTimestamp());
        }
    }

    /// <summary>Notes that the endpoint has answered a call, possibly with a refusal.</summary>
    public void Answered(int index)
    {
        Heard(index);
        if (Volatile.Read(ref _failures[index]) == 0)
        {
            return;
        }

        lock (_gate)
        {
            (_failures[index], _asideUntil[index], _onTrial[index]) = (0, 0, false);
        }
    }

    /// <summary>
    /// Fires when a call finds that the endpoint does not answer. It is for streams, which would notice this late.
    /// </summary>
    public CancellationToken Silent(int index) => Volatile.Read(ref _silent[index]).Token;

    /// <summary>Notes that the endpoint does not answer.</summary>
    public void FellSilent(int index)
    {
        MoveOnFrom(index);
        _ = Interlocked.Exchange(ref _silent[index], new()).CancelAsync();
    }

    /// <summary>Avoids an endpoint that has failed. The streams leave it, unless they have already done so.</summary>
    public void MoveOnFrom(int failed)
    {
        Failed?.Invoke(failed);
        lock (_gate)
        {
            var now = _options.TimeProvider.GetTimestamp();

            // Many calls can notice the same failure at the same moment; it counts once.
            if (_asideUntil[failed] <= now || _onTrial[failed])
            {
                _failures[failed]++;
                _asideUntil[failed] =
                    now
                    + ToTimestamp(
                        Backoff.Bound(_failures[failed], endpoints: 1, _options.BackoffMin, _options.BackoffMax)
                    );
                _onTrial[failed] = false;
            }

            if (failed != _current)
            {
                return;
            }

            // If all clients took the next one in the list, a rolling restart would leave all clients of a fleet at a
            // single server.
            var step = _options.SpreadOverEndpoints && Count > 2 ? Random.Shared.Next(1, Count) : 1;
            Volatile.Write(ref _current, Preferred_NeedsGate((failed + step) % Count, None, now));
        }
    }

    private long ToTimestamp(TimeSpan time) => (long)(time.TotalSeconds * _options.TimeProvider.TimestampFrequency);

    /// <summary>
    /// The first healthy endpoint, starting with a given one. If there is none, the endpoint that is avoided for the
    /// shortest time.
    /// </summary>
    private int Preferred_NeedsGate(int first, IReadOnlySet<int> without, long now)
    {
        var preferred = -1;
        for (var step = 0; step < Count; step++)
        {
            var index = (first + step) % Count;
            if (without.Contains(index))
            {
                continue;
            }

            if (_asideUntil[index] <= now)
            {
                return index;
            }

            if (preferred < 0 || _asideUntil[index] < _asideUntil[preferred])
            {
                preferred = index;
            }
        }

        return preferred;
    }
}
