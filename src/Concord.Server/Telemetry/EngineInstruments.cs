using System.Diagnostics.Metrics;
using Concord.Server.Administration;

namespace Concord.Server.Telemetry;

/// <summary>The store that orders the changes of the cluster. Without one, there are no such metrics.</summary>
internal static class EngineInstruments
{
    public static void Add(Meter meter, EngineKeeper keeper)
    {
        meter.CreateObservableGauge(
            "concord_engine_up",
            () => Of(keeper, _ => keeper.IsWell ? 1 : 0),
            description: "Whether the engine, the external store of the cluster, answers and still has its data."
        );
        meter.CreateObservableGauge(
            "concord_engine_risks",
            () => Of(keeper, static engine => engine.Risks.Count),
            description: "Guarantees that the external store cannot give with its current settings."
        );
    }

    private static IEnumerable<Measurement<long>> Of(EngineKeeper keeper, Func<ClusterEngine, long> value) =>
        keeper.Engine is { } engine
            ? [new(value(engine), new KeyValuePair<string, object?>("store", engine.Address.Kind))]
            : [];
}
