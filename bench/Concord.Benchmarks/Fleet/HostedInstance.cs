using System.Collections.Concurrent;
using Concord.Benchmarks.Http2;
using Concord.Benchmarks.Load;
using Concord.Protocol.V1;

namespace Concord.Benchmarks.Fleet;

/// <summary>An instance on a <see cref="SharedHost"/>. It checks all settings, and has no timeouts.</summary>
/// <param name="events">Counts refusals, ends of streams and wrong settings.</param>
internal sealed class HostedInstance(SharedHost host, int index, ConcurrentDictionary<string, int> events)
{
    public const string Wrong = "wrong settings";
    public const string Removed = "refused: unknown_instance";
    public const int TtlSeconds = 30;

    /// <summary>The most that the registry takes.</summary>
    private const int PerService = 10_000;

    private static volatile EffectiveConfiguration? _checked;

    private readonly string _name = $"pod-{index:d6}";
    private readonly TaskCompletionSource _configured = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private string _version = "";
    private long _revision;
    private long _generation;
    private long _attempt;
    private bool _isSubscribed;
    private bool _isRegistered;

    public bool IsUp => _isSubscribed && _isRegistered;

    public long Release { get; private set; }

    public async Task RunAsync(CancellationToken cancellation)
    {
        var following = host.KeepAsync(FollowAsync, cancellation);
        await _configured.Task;
        await await Task.WhenAny(following, host.KeepAsync(RegisterAsync, cancellation));
    }

    /// <summary>Release N has the counter N - 1.</summary>
    private static bool IsRight(Protocol.V1.Setting one, long release) =>
        one.Value
        == (one.Key == FleetSettings.Counter ? $"{release - 1}" : FleetSettings.First.GetValueOrDefault(one.Key));

    private async Task FollowAsync(Http2Connection connection)
    {
        StreamCall stream = null!;
        stream = new(connection, "/concord.v1.Configs/Watch", message =>
            Take(stream, GrpcInstance.ParseShared(message, WatchConfigResponse.Parser))
        );
        stream.Start(
            new WatchConfigRequest
            {
                Subscribe = new()
                {
                    View = ConcordInstance.View,
                    KnownVersion = _version,
                    KnownRevision = _revision,
                    Instance = new() { Id = _name, Host = _name },
                },
            }
        );
        Note($"subscription ended: {(await stream.End).Message}");
        _isSubscribed = false;
    }

    private void Take(StreamCall stream, WatchConfigResponse response)
    {
        var (before, isRight) = (Release, true);
        switch (response)
        {
            case { Full: { } full }:
                isRight =
                    ReferenceEquals(full, _checked)
                    || (
                        full.Settings.Count == FleetSettings.First.Count
                        && full.Settings.All(one => IsRight(one, full.Release))
                    );
                (_version, _revision, Release, _checked) = (full.Version, full.Revision, full.Release, full);
                break;
            case { Delta: { } delta }:
                isRight =
                    delta.FromVersion == _version
                    && delta.Removed.Count == 0
                    && delta.Set.Count == (delta.Release == before ? 0 : 1)
                    && delta.Set.All(one => IsRight(one, delta.Release));
                (_version, _revision, Release) = (delta.Version, delta.Revision, delta.Release);
                break;
            case { Refusal: { } refusal }:
                throw new InvalidDataException(refusal.Error.Message);
            default:
                return;
        }

        if (!isRight || Release < before)
        {
            Note(Wrong);
        }

        stream.Send(ConcordInstance.Applied(_version, Release));
        _isSubscribed = true;
        _configured.TrySetResult();
    }

    private async Task RegisterAsync(Http2Connection connection)
    {
        var (period, isRefused) = (TimeSpan.FromSeconds(TtlSeconds / 3.0), false);
        var stream = new StreamCall(connection, "/concord.v1.Registry/Register", OnAnswer);
        _attempt++;
        stream.Start(Put());
        await using var timer = new Timer(
            _ => stream.Send(Interlocked.Exchange(ref isRefused, false) ? Put() : new() { Heartbeat = new() }),
            null,
            period,
            period
        );
        Note($"registration ended: {(await stream.End).Message}");
        _isRegistered = false;

        void OnAnswer(ReadOnlySpan<byte> message)
        {
            var response = RegisterResponse.Parser.ParseFrom(message);
            if (response.Registered is { } registered)
            {
                (_generation, _isRegistered) = (registered.Generation, true);
            }
            else if (response.Refused?.Code is { } code)
            {
                Note($"refused: {code}");
                (_generation, _isRegistered, isRefused) = (code == "unknown_instance" ? 0 : _generation, false, true);
            }
        }
    }

    /// <summary>The first service has the name of the application, so the health gate watches it.</summary>
    private RegisterRequest Put() =>
        new()
        {
            Put = new()
            {
                Generation = _generation,
                Nonce = index + 1,
                Attempt = _attempt,
                TtlSeconds = TtlSeconds,
                Instance = RegistrySession.Instance(
                    index < PerService ? "fleet" : $"fleet-{index / PerService}",
                    _name
                ),
            },
        };

    private void Note(string what) => events.AddOrUpdate(what, 1, static (_, count) => count + 1);
}
