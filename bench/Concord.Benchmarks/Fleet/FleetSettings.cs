namespace Concord.Benchmarks.Fleet;

/// <summary>The 500 settings that each instance reads. Each change counts one of them up.</summary>
internal static class FleetSettings
{
    public const string Counter = "counter";

    public static Dictionary<string, string> First { get; } =
        Enumerable
            .Range(0, 499)
            .Select(static i => (Key: $"part{i / 25:d2}:option{i:d3}", Value: $"the present value of option {i:d3}"))
            .Prepend((Counter, "0"))
            .ToDictionary();
}
