namespace Concord.IntegrationTests;

/// <summary>Finds the programs that these tests run as processes, in the output of the build.</summary>
internal static class Built
{
    // artifacts/bin/Concord.IntegrationTests/<configuration>/
    private static readonly DirectoryInfo Here = new(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));

    /// <summary>
    /// The folder of the build output: a folder for each project, with a folder for each configuration.
    /// </summary>
    public static string Programs => Here.Parent!.Parent!.FullName;

    /// <summary>The configuration with which these tests were built, such as "debug".</summary>
    public static string Configuration => Here.Name;

    public static string Server => Program("Concord.Server", "concord-server");

    public static string CommandLine => Program("Concord.Cli", "concord");

    public static string Agent => Program("Concord.Agent", "concord-agent");

    public static string Orders => Program("Orders", "Orders");

    public static string Checkout => Program("Checkout", "Checkout");

    public static string Echo => Program("Echo", "Echo");

    public static string Fleet => Program("Concord.Fleet", "Concord.Fleet");

    public static string Gateway => Program("Concord.Gateway", "concord-gateway");

    private static string Program(string project, string executable)
    {
        var path = Path.Combine(
            Programs,
            project,
            Configuration,
            executable + (OperatingSystem.IsWindows() ? ".exe" : "")
        );
        return File.Exists(path)
            ? path
            : throw new FileNotFoundException($"{path} is not built; build the solution first", path);
    }
}
