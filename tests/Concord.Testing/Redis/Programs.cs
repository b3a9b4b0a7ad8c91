namespace Concord.Tests.Redis;

internal static class Programs
{
    /// <summary>Whether this machine has a program, by its path or by its name on the search path.</summary>
    public static bool Has(string name) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Any(folder => File.Exists(Path.Combine(folder, name)));
}
