namespace Concord.Tests.Redis;

internal static class Programs
{
    /// <summary>Skips the test if this machine does not have the program.</summary>
    /// <param name="package">The Debian package that has it.</param>
    public static void Require(string name, string package)
    {
        Tier.AssertMayStart(name);
        Assert.SkipUnless(Has(name), $"{name} not found on the path; on Debian: apt-get install {package}");
    }

    /// <summary>Whether this machine has a program, by its path or by its name on the search path.</summary>
    public static bool Has(string name) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Any(folder => File.Exists(Path.Combine(folder, name)));
}
