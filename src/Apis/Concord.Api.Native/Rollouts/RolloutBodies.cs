using System.ComponentModel;
using System.Text.Json.Serialization;
using Concord.Api.Native.Configs.Rest;
using Concord.Api.Native.Rest;
using Concord.Api.Native.Rest.Released;
using RolloutPlan = Concord.Configuration.Model.RolloutPlan;

namespace Concord.Api.Native.Rollouts;

internal sealed record StartRolloutBody(PublishBody? Publish, RolloutPlanBody? Plan = null);

internal sealed record RolloutPlanBody(
    [property: Description("canary (the default), restart, linear, all-at-once or quick. Other fields override it.")]
        string? Strategy = null,
    [property: Description("Such as 10%, track=canary, zone:eu-1 or instance:web-1+web-2.")]
        IReadOnlyList<string>? Steps = null,
    long BakeMs = 0,
    long TimeoutMs = 0,
    int TolerancePercent = 0,
    string? Service = null,
    IReadOnlyList<RemoteGate>? Gates = null,
    [property: Description("Each step waits for a person after its bake time, except the last of several.")]
        bool Manual = false
)
{
    public RolloutPlan ToPlan() =>
        RolloutPlan.From(
            Strategy ?? "",
            new(
                [.. JsonBody.NotNull(Steps, "plan.steps")],
                BakeMs,
                TimeoutMs,
                TolerancePercent,
                Service ?? "",
                [.. JsonBody.NotNull(Gates, "plan.gates").Select(static gate => gate.ToModel())]
            )
            {
                Manual = Manual,
            }
        );
}

internal sealed record ControlRolloutBody(string? Reason = null, string? Author = null);

internal sealed record RolloutList(IReadOnlyList<Rollout> Rollouts, bool More);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(StartRolloutBody))]
[JsonSerializable(typeof(ControlRolloutBody))]
[JsonSerializable(typeof(RolloutList))]
[JsonSerializable(typeof(DeliveryOutcome))]
internal sealed partial class RolloutRestJson : JsonSerializerContext;
