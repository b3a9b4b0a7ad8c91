namespace Concord.Server.Demonstration;

/// <summary>
/// The text that `--dev` prints: three commands that can be pasted into another terminal, and where to find more.
/// They use no syntax that differs between Bash and PowerShell.
/// </summary>
internal static class QuickStartText
{
    private const string CommandLineProject = "src/Concord.Cli";
    private const string SampleProject = "samples/Orders";

    /// <param name="directory">The working directory of the process. "dotnet run" sets it to the project's
    /// directory.</param>
    /// <param name="shellDirectory">The directory in which the user will paste the commands; null if it is
    /// unknown.</param>
    public static string For(Uri address, string directory, string? shellDirectory)
    {
        var url = address.GetLeftPart(UriPartial.Authority);
        // In a checkout, the command runs from its source. After an installation, it is on the path.
        var clone = CloneAround(directory);
        var concord = clone is null
            ? "concord"
            : $"dotnet run --project {Project(clone, CommandLineProject, shellDirectory)} --";
        // The command finds a server on the usual port without --endpoints.
        var endpoint = address.Port == 2379 ? "" : $" --endpoints {url}";
        var variable = address.Port == 2379 ? "" : $" -e CONCORD_ENDPOINTS={url}";
        // In Windows PowerShell, curl is an alias of Invoke-WebRequest.
        var curl = OperatingSystem.IsWindows() ? "curl.exe" : "curl";
        var sample = clone is null
            ? ""
            : $"\n  A real service that follows it:  dotnet run{variable} "
                + $"--project {Project(clone, SampleProject, shellDirectory)}";
        return $"""

            Concord is running at {url} with a demonstration application in it. Three things to try in other terminals:

              1. What does the service "orders" get in "dev", and from where?
                 {concord} config explain orders/dev{endpoint}

              2. Follow it live (leave this running, it shows what the next command changes):
                 {curl} -sN {url}/v1/apps/orders/dev/effective/watch

              3. Change the discount and publish it:
                 {concord} config put orders/dev Pricing:Discount=0.25{endpoint}
                 {concord} config publish orders/dev -m "Try it"{endpoint}
            {sample}
              The same and more in a browser:  {url}
              API, to read and to try in the browser:  {url}/docs
              Stop with Ctrl+C.

            """;
    }

    private static string? CloneAround(string directory)
    {
        var candidate = new DirectoryInfo(directory);
        while (candidate is not null && !Directory.Exists(Path.Combine(candidate.FullName, CommandLineProject)))
        {
            candidate = candidate.Parent;
        }

        return candidate?.FullName;
    }

    private static string Project(string clone, string project, string? shellDirectory)
    {
        var path = clone == shellDirectory ? project : Path.Combine(clone, project);
        return path.Contains(' ', StringComparison.Ordinal) ? $"\"{path}\"" : path;
    }
}
