namespace Concord.Configuration.Model;

/// <summary>
/// People write <c>prod</c> and <c>dev</c>, while .NET hosts say Production and Development. Each pair is one
/// environment: both names mean the one that the application has. Data of release 0.1 may have both.
/// There each name means itself.
/// </summary>
public static class EnvironmentNames
{
    /// <summary>The other name of the same environment; null for most.</summary>
    public static string? Twin(string environment) =>
        environment switch
        {
            "prod" => "production",
            "production" => "prod",
            "dev" => "development",
            "development" => "dev",
            _ => null,
        };

    /// <summary>True also for <c>prod-eu</c>, but not for <c>pre-prod</c>.</summary>
    public static bool IsProduction(string environment) =>
        environment.Split('-', '_', '.')[0] is "prod" or "production";
}
