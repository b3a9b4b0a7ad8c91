namespace Concord.Tests;

/// <summary>Skips the test on other systems.</summary>
/// <param name="need">What the test uses that other systems may lack.</param>
public sealed class LinuxOnlyAttribute(string need)
    : SkipUnlessAttribute(OperatingSystem.IsLinux(), $"The test needs Linux for {need}.");
