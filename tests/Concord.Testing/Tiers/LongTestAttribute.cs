using System.Reflection;
using Xunit.v3;

namespace Concord.Tests;

/// <summary>The test is skipped unless <c>CONCORD_LONG=1</c> asks for the long run.</summary>
/// <param name="reason">What takes the time.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class LongTestAttribute(string reason) : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test) =>
        Assert.SkipUnless(Tier.IsLong, $"{reason}: CONCORD_LONG=1");
}
