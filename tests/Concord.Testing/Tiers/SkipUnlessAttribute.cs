using System.Reflection;
using Xunit.v3;

namespace Concord.Tests;

/// <summary>Skips a test, or all tests of a class, unless a condition holds.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public abstract class SkipUnlessAttribute(bool condition, string reason) : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (!condition)
        {
            // xUnit calls no After for a test that is skipped here, so its time limit would expire later.
            EndsInTimeAttribute.StopTimer(test);
            Assert.Skip(reason);
        }
    }
}
