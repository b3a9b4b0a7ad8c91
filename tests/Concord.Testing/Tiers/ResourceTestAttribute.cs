using Xunit.v3;

namespace Concord.Tests;

/// <summary>
/// The test forces collections, measures the heap or floods a server, which would pause the elections of other tests.
/// It runs with <c>-p:Tier=Resource</c>, while no other test runs in its process.
/// </summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class ResourceTestAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Tier.Trait, "resource")];
}
