using Concord.Simulator.Canaries;

namespace Concord.Tests.Simulator;

/// <summary>Checks that the simulator finds the fault of each canary within its number of seeds.</summary>
[SystemTest]
public sealed class CanaryTests
{
    /// <summary>The usual run takes a sample of the faults that need few seeds.</summary>
    public static TheoryData<string> Names =>
        [
            .. Canary
                .All.Where((canary, index) => Tier.IsLong || (!canary.IsRare && index % 8 == 0))
                .Select(canary => canary.Name),
        ];

    [Theory]
    [MemberData(nameof(Names))]
    public void Is_noticed(string name)
    {
        var canary = Canary.Find(name)!;

        Assert.True(
            canary.FirstNoticed() is not null,
            $"no run of seeds {canary.First} to {canary.Last} notices that {canary.Breaks}"
        );
    }
}
