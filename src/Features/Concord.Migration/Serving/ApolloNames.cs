using Concord.Documents.Foreign;
using Concord.Documents.Model;
using Concord.Migration.Model;

namespace Concord.Migration.Serving;

/// <summary>Finds the namespaces for a request, as Apollo's config service does.</summary>
public static class ApolloNames
{
    private const string DefaultCluster = "default";

    /// <summary>Null unless a migration has kept this environment apart, as DEVELOPMENT beside DEV.</summary>
    public static string? Apart(ForeignIndex names, string environment) =>
        Names.Apart(environment) is var apart && names.StartingWith(ForeignSystems.Apollo, $"{apart}/").Any()
            ? apart
            : null;

    /// <summary>The application's own namespace overrides the keys of the public one. Either may be missing.</summary>
    /// <param name="clusters">The cluster and the data centre of the client. The first that has a release wins.</param>
    public static (ForeignDocument? Own, ForeignDocument? Public) Find(
        ForeignIndex names,
        string environment,
        string appId,
        IEnumerable<string?> clusters,
        string space
    )
    {
        space = space.EndsWith(".properties", StringComparison.OrdinalIgnoreCase)
            ? space[..^".properties".Length]
            : space;
        string[] environments = [Environment(environment), ConfigNames.DefaultEnvironment];
        var tried = clusters
            .OfType<string>()
            .Where(static one => one != DefaultCluster)
            .Append(DefaultCluster)
            .ToList();
        return (
            First(_ => appId),
            First(one =>
                names.OwnerOfPublic(one, space) is var owner && Names.Comparer.Equals(owner, appId) ? null : owner
            )
        );

        ForeignDocument? First(Func<string, string?> ownerIn) =>
            (
                from one in environments
                let owner = ownerIn(one)
                where owner is not null
                from cluster in tried
                select names.Find(ForeignSystems.Apollo, $"{one}/{owner}/{cluster}/{space}")
            ).FirstOrDefault(static found => found is not null);
    }

    internal static string Environment(string name) =>
        Names.Environment(name) is var usual && usual == "pro" ? "prod" : usual;
}
