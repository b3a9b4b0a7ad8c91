namespace Concord.Protocol.V1;

public sealed partial class RolloutSettings
{
    /// <summary>Null leaves a field absent.</summary>
    internal static RolloutSettings Of(
        IEnumerable<string>? steps,
        long? bakeMs,
        long? timeoutMs,
        int? tolerancePercent,
        bool? manual
    )
    {
        var message = new RolloutSettings { Steps = steps is null ? null : new() { Items = { steps } } };
        if (bakeMs is { } bake)
        {
            message.BakeMs = bake;
        }

        if (timeoutMs is { } timeout)
        {
            message.TimeoutMs = timeout;
        }

        if (tolerancePercent is { } tolerance)
        {
            message.TolerancePercent = tolerance;
        }

        if (manual is { } isManual)
        {
            message.Manual = isManual;
        }

        return message;
    }
}
