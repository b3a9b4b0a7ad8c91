namespace Concord.WebConsole.Shared;

internal static class Environments
{
    /// <summary>A name of a production environment.</summary>
    public const string Live = "production";

    /// <summary>No valid name has so many parts. The name in a refused form may have a million.</summary>
    private const int PartsMax = 65;

    private const int ColumnsMax = 5;

    private static readonly string[] Production = ["prod", Live, "prd", "live"];

    private static readonly string[] Denials = ["pre", "non", "not"];

    /// <summary>Orders environments as changes usually pass through them.</summary>
    public static int Stage(string environment) =>
        IsProduction(environment)
            ? 4
            : environment.ToLowerInvariant().Split(['-', '_', '.'], 2)[0] switch
            {
                "default" => 0,
                "local" or "dev" or "development" => 1,
                "stage" or "staging" or "uat" or "pre" or "preprod" => 3,
                _ => 2,
            };

    /// <summary>The columns of a table: the most common of the names, in the order of their stages.</summary>
    public static List<string> Columns(IEnumerable<string> names) =>
        [
            .. names
                .CountBy(Column)
                .OrderByDescending(static one => one.Value)
                .Take(ColumnsMax)
                .Select(static one => one.Key)
                .OrderBy(Stage)
                .ThenBy(static name => name, StringComparer.Ordinal),
        ];

    /// <summary>Both names of an environment share a column.</summary>
    public static string Column(string environment) =>
        environment switch
        {
            Live => "prod",
            "development" => "dev",
            _ => environment,
        };

    /// <summary>The one that matters most among those of a change, or empty.</summary>
    public static string Gravest(IEnumerable<string> environments) => environments.MaxBy(Stage) ?? "";

    /// <summary>The usual names, also as a part: <c>prod-eu</c> and <c>eu-prod</c>, not <c>pre-prod</c>.</summary>
    public static bool IsProduction(string environment) =>
        environment
            .Split(['-', '_', '.'], PartsMax)
            .TakeWhile(static part => !Denials.Contains(part, StringComparer.OrdinalIgnoreCase))
            .Any(static part => Production.Contains(part, StringComparer.OrdinalIgnoreCase));
}
