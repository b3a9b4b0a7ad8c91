using Xunit.Sdk;

namespace Concord.Tests;

/// <summary>
/// A test without a tier belongs to the default run. tests/Directory.Build.props selects the tiers by their trait.
/// </summary>
internal static class Tier
{
    public const string Trait = "tier";

    /// <summary>Whether to run the long tests, and more seeds and rounds of the others.</summary>
    public static bool IsLong { get; } = Environment.GetEnvironmentVariable("CONCORD_LONG") == "1";

    public static bool IsDefault(ITest test) => !test.Traits.ContainsKey(Trait);

    /// <summary>Keeps other programs out of the default run, also on a machine that has them.</summary>
    public static void AssertMayStart(string program) =>
        Assert.False(
            TestContext.Current.Test is { } test && IsDefault(test),
            $"The default run needs only the SDK, but this test starts {program}. Mark it with [SystemTest]."
        );
}
