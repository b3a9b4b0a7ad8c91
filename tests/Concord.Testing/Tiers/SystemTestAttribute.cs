using Xunit.v3;

namespace Concord.Tests;

/// <summary>
/// The test needs other programs, real processes, real timeouts or many seeds. It runs with <c>-p:Tier=System</c>.
/// </summary>
[AttributeUsage(AttributeTargets.Assembly | AttributeTargets.Class | AttributeTargets.Method)]
public sealed class SystemTestAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new(Tier.Trait, "system")];
}
