using static Concord.Protocol.V1.ConfigurationRight;

namespace Concord.Protocol.V1;

/// <summary>The usual permissions of a job. A role gets a copy of them, which can be changed afterwards.</summary>
public sealed record RoleTemplate(string Name, string Meaning, IReadOnlyList<ConfigurationRight> Rights)
{
    private const string Registry = "/concord/registry/";

    private const string Previews = "pr-*";

    private static readonly string[] Development = ["dev", "development"];

    private static readonly RoleTemplate Developer = new(
        "developer",
        "edits, publishes in dev or in the previews that APP/pr-* names, and finds the services there",
        [Edit]
    );

    private static readonly RoleTemplate OnCall = new(
        "on-call",
        "edits and publishes, also in an emergency, and takes instances out of service",
        [Edit, Publish, Emergency]
    );

    private static readonly RoleTemplate Service = new(
        "service",
        "reads its settings and secrets, registers itself and finds other services",
        [Read, ReadSecrets]
    );

    public static IReadOnlyList<RoleTemplate> All { get; } =
    [Developer, new("approver", "approves reviews, and publishes them", [Approve, Publish]), OnCall, Service];

    /// <exception cref="FormatException">There is no such template.</exception>
    public static RoleTemplate Named(string name) =>
        All.FirstOrDefault(one => one.Name == name)
        ?? throw new FormatException($"Name a template: {string.Join(", ", All.Select(static one => one.Name))}.");

    /// <summary>The rights on configurations, and the permissions on keys that give rights on services.</summary>
    /// <param name="target"><c>APP</c> or <c>APP/ENV</c>. Both may be patterns, but not a service's APP.</param>
    /// <exception cref="FormatException">The target does not suit the template.</exception>
    public (IReadOnlyList<ConfigurationGrant> Grants, IReadOnlyList<(string Key, bool IsPrefix, bool Writes)> Keys) For(
        string target
    )
    {
        var scope = ConfigurationGrant.Parse(Read, target);
        if (!scope.CanMatch || (this == Service && NamePattern.IsPattern(scope.Application)))
        {
            throw new FormatException(
                scope.CanMatch
                    ? "A service needs the name of its application, such as orders, orders/prod or orders/pr-*."
                    : $"No configuration can match '{target}'. {ConfigurationGrant.NameRule}"
            );
        }

        List<ConfigurationGrant> further = this == Developer ? [.. DeveloperGrants(scope)] : [];
        var found = further
            .Where(static one => one.Right == Publish)
            .Select(static one => ($"{Registry}environments/{one.Environment}/", true, false));
        return ([.. Rights.Select(right => scope with { Right = right }), .. further], [.. KeysFor(scope), .. found]);
    }

    private static bool IsForPreviews(ConfigurationGrant scope) => NamePattern.Matches(Previews, scope.Environment);

    /// <summary>A preview is a clone of dev, so whoever makes previews must read dev.</summary>
    private static IEnumerable<ConfigurationGrant> DeveloperGrants(ConfigurationGrant scope) =>
        IsForPreviews(scope)
            ? Development
                .Select(name => scope with { Right = Read, Environment = name })
                .Prepend(scope with { Right = Publish })
            : Development
                .Where(name => NamePattern.Matches(scope.Environment, name))
                .Select(name => scope with { Right = Publish, Environment = name });

    /// <summary>A range of keys cannot express every pattern. Such a target gets no rights on services.</summary>
    private IEnumerable<(string, bool, bool)> KeysFor(ConfigurationGrant scope)
    {
        var (start, isAnywhere) = (scope.Application.TrimEnd('*'), scope.Environment == NamePattern.Any);
        if (NamePattern.IsPattern(start))
        {
            yield break;
        }

        var isExact = start == scope.Application;
        var services = isExact ? $"{start}/" : start;
        yield return isAnywhere
            ? ($"{Registry}instances/{services}", true, this == Service)
            : ($"{Registry}environments/{scope.Environment}/{start}", !isExact, this == Service);
        if (this == Service && IsForPreviews(scope) && NamePattern.IsPattern(scope.Environment))
        {
            // Previews run code that nobody has reviewed yet, so they do not see production.
            yield return ($"{Registry}environments/{scope.Environment}/", true, false);
            yield return ($"{Registry}environments/dev/", true, false);
        }
        else if (this == Service)
        {
            yield return ($"{Registry}instances/", true, false);
        }
        else if (this == OnCall && isAnywhere)
        {
            yield return ($"{Registry}maintenance/{(start.Length == 0 ? "" : $"instances/{services}")}", true, true);
        }
    }
}
