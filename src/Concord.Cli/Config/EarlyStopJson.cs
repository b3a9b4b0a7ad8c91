using V1 = Concord.Protocol.V1;

namespace Concord.Cli.Config;

/// <summary>An instance that has stopped just after its start.</summary>
/// <param name="Seconds">How long it ran.</param>
internal sealed record EarlyStopJson(
    string Host,
    string Application,
    string Environment,
    long Release,
    DateTimeOffset Time,
    long Seconds
)
{
    public static EarlyStopJson Of(V1.ListInstancesResponse.Types.Entry one) =>
        new(
            one.Instance.Host,
            one.View.Application,
            one.View.Environment,
            one.AppliedRelease,
            FleetText.Time(one.LastContactUnixMs),
            (one.LastContactUnixMs - one.ConnectedUnixMs) / 1000
        );
}
