using Concord.Client;
using Concord.Client.Connection;
using Concord.Client.Kv;
using Concord.Client.Leases;
using Concord.Client.Registry;
using Concord.Simulator.Load;
using Concord.Simulator.Runs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Concord.Simulator.Endpoints;

/// <summary>
/// Simulates one client and three servers for ten minutes. The servers have faults one after the other, never two at
/// once. So no call may fail if another attempt could have succeeded. The seed determines everything except the
/// client's own jitter.
/// </summary>
internal sealed class EndpointRun
{
    private const int Servers = 3;
    private const long Length = 600_000_000;

    /// <summary>The time without faults at the end.</summary>
    private const long Calm = 30_000_000;

    /// <summary>
    /// A write has an unknown result if its server hangs meanwhile. There is one write at a time, and some faults
    /// happen between two writes.
    /// </summary>
    private const int UnknownPerTrouble = 2;

    private static readonly TimeSpan InstanceTtl = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The longest delay of a watch event for a client that makes no calls. Such a client leaves a silent server after
    /// seven seconds. The next server may become silent just when it arrives.
    /// </summary>
    private static readonly TimeSpan NewsMax = TimeSpan.FromSeconds(16);

    private readonly EventQueue _events = new();
    private readonly EndpointStore _store;
    private readonly EndpointServer[] _servers;
    private readonly KvClient _kv;

    /// <summary>The client of a watch that makes no calls, so that only the watch can notice a silent server.</summary>
    private readonly KvClient _listener;

    /// <summary>A client that only follows instances, like a caller of a service.</summary>
    private readonly RegistryClient _services;
    private readonly LeaseStream _leases;
    private readonly RegistrationStream _registration;
    private readonly List<string> _acknowledged = [],
        _unknown = [],
        _seen = [],
        _broken = [];
    private readonly List<string> _troubles = [];
    private readonly Task[] _work;
    private long _worst;
    private TimeSpan _latest,
        _latestView;
    private ServiceView? _view;
    private int _wholeViews;

    public EndpointRun(ulong seed)
    {
        var time = new VirtualTime(_events);
        _store = new(time);
        _servers = [.. Enumerable.Range(0, Servers).Select(_ => new EndpointServer(_store, Pause))];
        var options = new ConcordClientOptions
        {
            Endpoints = [.. Enumerable.Range(1, Servers).Select(static i => new Uri($"http://10.0.0.{i}:2379"))],
            TimeProvider = time,
            Deadlines = time,
        };
        var (invoker, listener) = (Invoker(options), Invoker(options));
        _services = new(Invoker(options), options);
        _kv = new(invoker, new WatchStream(invoker, options));
        _listener = new(listener, new WatchStream(listener, options));
        _leases = new(invoker, options);
        _registration = new(
            invoker,
            options,
            new()
            {
                Service = "shop",
                Id = "a",
                Endpoints = [new("http", "10.0.0.7", 80)],
            },
            InstanceTtl
        );
        Plan(new Dice(seed));
        _work =
        [
            Task.Run(WriteAsync),
            Task.Run(ReadAsync),
            Task.Run(WatchAsync),
            Task.Run(ListenAsync),
            Task.Run(HoldAsync),
            Task.Run(FollowAsync),
        ];
    }

    /// <summary>The faults with their times, to be printed.</summary>
    public IReadOnlyList<string> Troubles => _troubles;

    public string Figures =>
        $"{_acknowledged.Count} writes, the fate of {_unknown.Count} unknown; the longest call took "
        + $"{_worst / 1_000_000.0:0.0} s; the instance was silent for {_store.WorstSilence.TotalSeconds:0.0} "
        + $"s at most; who only listens was told after {_latest.TotalSeconds:0.0} s at the latest, "
        + $"who follows instances after {_latestView.TotalSeconds:0.0} s";

    /// <summary>
    /// Runs the next event. False at the end of the run. The single thread of the pool runs everything.
    /// </summary>
    public bool Step() => _events.TryStep(Length + Calm);

    /// <returns>Returns the guarantees that the run has broken.</returns>
    public IReadOnlyList<string> Judge()
    {
        _broken.AddRange(
            _work
                .Where(static one => one.IsFaulted)
                .Select(one => At($"the client threw {one.Exception!.GetBaseException()}"))
        );
        var written = _store.Written;
        Check(
            _acknowledged.All(one => written.Count(other => other == one) == 1),
            "an acknowledged write was lost or made twice"
        );
        Check(_unknown.All(one => written.Count(other => other == one) <= 1), "a write was made twice");
        Check(
            _unknown.Count <= _troubles.Count * UnknownPerTrouble,
            $"the fate of {_unknown.Count} writes is unknown after {_troubles.Count} troubles"
        );
        Check(written.SequenceEqual(_seen), $"a watch saw {_seen.Count} changes of {written.Count}, or others");
        Check(
            _store.WorstSilence < InstanceTtl,
            $"the instance was silent for {_store.WorstSilence.TotalSeconds:0.0} s"
        );
        Check(!_registration.Completion.IsCompleted, "the registration has ended");
        Check(_latest < NewsMax, $"who only listens was told of a change after {_latest.TotalSeconds:0.0} s");
        Check(
            _latestView < NewsMax,
            $"who follows instances was told of a change after {_latestView.TotalSeconds:0.0} s"
        );
        Check(_wholeViews == 1, $"who follows instances got the whole view {_wholeViews} times");
        var (known, right) = (
            _view!.Instances.ToDictionary(static one => one.Id, static one => one.Version),
            _store.Services
        );
        Check(
            known.Count == right.Count && known.All(one => right.GetValueOrDefault(one.Key) == one.Value),
            $"who follows instances has {string.Join(' ', known)} instead of {string.Join(' ', right)}"
        );
        return _broken;
    }

    private void Plan(Dice dice)
    {
        for (var at = dice.Between(0L, 10_000_000); at < Length; )
        {
            var (index, trouble, end) = (
                dice.Below(Servers),
                (ServerFault)dice.Between(1, 6),
                at + dice.Between(100_000, 40_000_000)
            );
            _troubles.Add($"{at / 1e6, 6:0.0} s to {end / 1e6, 6:0.0} s: server {index} is {trouble}");
            _events.At(at, () => _servers[index].ServerFault = trouble);
            _events.At(end, () => _servers[index].ServerFault = ServerFault.None);
            at = end + dice.Between(1_000, 20_000_000);
        }
    }

    private async Task WriteAsync()
    {
        for (var number = 0; ; number++)
        {
            try
            {
                await TimedAsync(_kv.PutAsync("a", $"{number}"));
                _acknowledged.Add($"{number}");
            }
            catch (ConcordUnavailableException error) when (error is { NothingSent: false, TimedOut: false })
            {
                _unknown.Add($"{number}");
            }

            await Pause(TimeSpan.FromSeconds(0.5));
        }
    }

    private async Task ReadAsync()
    {
        while (true)
        {
            try
            {
                await TimedAsync(_kv.GetAsync("a"));
            }
            catch (ConcordException error)
            {
                _broken.Add(At($"a read failed: {error.Message}"));
            }

            await Pause(TimeSpan.FromSeconds(0.3));
        }
    }

    private async Task WatchAsync()
    {
        await foreach (var news in _kv.WatchAsync(KeyRange.Single("a"), new() { StartRevision = 2 }))
        {
            if (news is KvWatchEvent.Changed changed)
            {
                _seen.AddRange(changed.Changes.Select(static change => change.Current!.Value.ToString()));
            }
            else if (news is KvWatchEvent.Relisted)
            {
                _broken.Add(At("the watch was given a list, though nothing was compacted"));
            }
        }
    }

    private async Task ListenAsync()
    {
        await foreach (var news in _listener.WatchAsync(KeyRange.Single("a"), new() { StartRevision = 2 }))
        {
            if (
                news is KvWatchEvent.Changed { Revision: var revision }
                && _store.AgeOf(revision) is var age
                && age > _latest
            )
            {
                _latest = age;
            }
        }
    }

    private async Task FollowAsync()
    {
        await foreach (var news in _services.WatchAsync(InstanceFilter.Of(EndpointStore.ServiceName)))
        {
            var view = news switch
            {
                ServiceWatchEvent.Full full => full.View,
                ServiceWatchEvent.Changed changed => changed.View,
                _ => null,
            };
            if (view is null)
            {
                continue;
            }

            _wholeViews += news is ServiceWatchEvent.Full ? 1 : 0;
            if (_view is not null && view.Revision > _view.Revision)
            {
                var age = _store.AgeOf(_view.Revision + 1);
                _latestView = age > _latestView ? age : _latestView;
            }

            _view = view;
        }
    }

    private async Task HoldAsync()
    {
        foreach (var seconds in (int[])[6, 60])
        {
            var lease = await _leases.GrantAsync(seconds, CancellationToken.None);
            lease.Lost.Register(() => _broken.Add(At($"a lease of {seconds} s was lost: {lease.LostReason?.Message}")));
        }
    }

    private FailoverInvoker Invoker(ConcordClientOptions options)
    {
        var ring = new EndpointRing(options);
        ServerChannel[] ways = [.. _servers.Select(server => new ServerChannel(server, options))];
        var pulse = new EndpointProbe(ring, at => ways[at], options, NullLogger.Instance);
        return new(ring, at => ways[at], tokens: null, pulse, options, NullLogger.Instance);
    }

    private async Task TimedAsync(Task call)
    {
        var started = _events.Now;
        try
        {
            await call;
        }
        finally
        {
            _worst = Math.Max(_worst, _events.Now - started);
        }
    }

    private Task Pause(TimeSpan time)
    {
        var over = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _events.After((long)time.TotalMicroseconds, over.SetResult);
        return over.Task;
    }

    private void Check(bool holds, string otherwise)
    {
        if (!holds)
        {
            _broken.Add(otherwise);
        }
    }

    private string At(string what) => $"{_events.Now / 1e6:0.0} s: {what}";
}
