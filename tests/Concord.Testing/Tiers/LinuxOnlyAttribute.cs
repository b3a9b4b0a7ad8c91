using System.Reflection;
using Xunit.v3;

namespace Concord.Tests;

/// <summary>Skips the test on other systems.</summary>
/// <param name="need">What the test uses that other systems may lack.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
public sealed class LinuxOnlyAttribute(string need) : BeforeAfterTestAttribute
{
    public override void Before(MethodInfo methodUnderTest, IXunitTest test) =>
        Assert.SkipUnless(OperatingSystem.IsLinux(), $"The test needs Linux for {need}.");
}
