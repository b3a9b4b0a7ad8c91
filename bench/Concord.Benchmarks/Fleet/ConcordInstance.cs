using System.Diagnostics;
using System.Globalization;
using Concord.Benchmarks.Http2;
using Concord.Protocol.V1;

namespace Concord.Benchmarks.Fleet;

/// <summary>
/// Subscribes, accepts questions, reports each release as applied, and registers, with the timeouts of the .NET client.
/// </summary>
internal class ConcordInstance(FleetTarget target) : GrpcInstance(target)
{
    private const string Configs = "/concord.v1.Configs/";

    public static readonly ViewId View = new() { Application = "fleet", Environment = "prod" };

    private readonly long _nonce = Random.Shared.NextInt64(1, long.MaxValue);
    private string _version = "";
    private long _generation;
    private long _attempt;

    protected override (TimeSpan Handshake, TimeSpan Response) Timeouts =>
        (TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10));

    public static WatchConfigRequest Applied(string version, long release) =>
        new()
        {
            Report = new()
            {
                Version = version,
                Release = release,
                Outcome = WatchConfigRequest.Types.Outcome.Applied,
            },
        };

    public override async Task<long> PublishAsync(Dictionary<string, string> settings, CancellationToken cancellation)
    {
        await using var connection = await ConnectAsOperatorAsync(cancellation);
        var id = new ConfigurationId { Application = View.Application, Environment = View.Environment };
        await CallAsync(
            connection,
            Configs + "EditDraft",
            new EditDraftRequest
            {
                Id = id,
                Set = { settings },
                Author = "bench",
            },
            Draft.Parser
        );
        var sent = Stopwatch.GetTimestamp();
        var request = new PublishRequest
        {
            Author = "bench",
            Targets =
            {
                new Target { Application = id.Application, Environment = id.Environment },
            },
        };
        await CallAsync(connection, Configs + "Publish", request, PublishResponse.Parser);
        return sent;
    }

    protected override Task<StreamCall> SubscribeAsync(Http2Connection connection) =>
        OpenAsync(
            connection,
            Configs + "Watch",
            new WatchConfigRequest
            {
                Subscribe = new()
                {
                    View = View,
                    KnownVersion = _version,
                    Instance = new()
                    {
                        Id = Name,
                        Host = Name,
                        Validator = "bench",
                    },
                },
            },
            OnSettings
        );

    protected override async Task StayRegisteredAsync(Http2Connection connection, Task subscription)
    {
        var put = new RegisterRequest.Types.Put
        {
            Generation = _generation,
            Nonce = _nonce,
            Attempt = ++_attempt,
            TtlSeconds = TtlSeconds,
            Instance = new()
            {
                Service = "fleet",
                Id = Name,
                State = InstanceState.Passing,
                Endpoints =
                {
                    new ServiceEndpoint
                    {
                        Scheme = "http",
                        Host = "127.0.0.1",
                        Port = 8080,
                    },
                },
            },
        };
        var stream = await OpenAsync(
            connection,
            "/concord.v1.Registry/Register",
            new RegisterRequest { Put = put },
            OnRegistration
        );
        IsUp = true;
        await Task.WhenAny(subscription, SendHeartbeatsAsync(stream, new RegisterRequest { Heartbeat = new() }));
    }

    private void OnSettings(StreamCall stream, ReadOnlySpan<byte> message)
    {
        long release;
        switch (ParseShared(message, WatchConfigResponse.Parser))
        {
            case { Full: { } view } when view.Settings.Count == FleetSettings.First.Count:
                (_version, release) = (view.Version, view.Release);
                break;
            case { Delta: { } delta } when delta.FromVersion == _version:
                (_version, release) = (delta.Version, delta.Release);
                if (delta.Set is [{ Key: FleetSettings.Counter } counter])
                {
                    Receive(int.Parse(counter.Value, CultureInfo.InvariantCulture));
                }

                break;
            case { Question: { } question }:
                stream.Send(
                    new WatchConfigRequest
                    {
                        Answer = new() { Id = question.Id, Accepted = true },
                    }
                );
                return;
            case { Heartbeat: not null }:
                return;
            case var other:
                throw new InvalidDataException($"Unexpected settings: {other.Refusal?.Error.Message}");
        }

        stream.Send(Applied(_version, release));
    }

    private void OnRegistration(StreamCall stream, ReadOnlySpan<byte> message)
    {
        var response = RegisterResponse.Parser.ParseFrom(message);
        _generation = response.Registered?.Generation ?? _generation;
        if (response.Refused is { Code: "unknown_instance" })
        {
            (_generation, Removals) = (0, Removals + 1);
        }

        if (response.Refused is { } refusal)
        {
            throw new InvalidDataException(refusal.Code);
        }
    }
}
