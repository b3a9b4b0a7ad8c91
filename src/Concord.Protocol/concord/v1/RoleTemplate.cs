using static Concord.Protocol.V1.ConfigurationRight;

namespace Concord.Protocol.V1;

/// <summary>The usual permissions of a job. A role gets a copy of them, which can be changed afterwards.</summary>
public sealed record RoleTemplate(string Name, string Meaning, IReadOnlyList<ConfigurationRight> Rights)
{
    private const string Registry = "/concord/registry/";

    private static readonly RoleTemplate Developer = new(
        "developer",
        "edits, publishes in dev, and finds the services of dev",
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
    /// <param name="target"><c>APP</c> or <c>APP/ENV</c>. Both may be patterns, except for a service.</param>
    /// <exception cref="FormatException">The target does not suit the template.</exception>
    public (IReadOnlyList<ConfigurationGrant> Grants, IReadOnlyList<(string Key, bool IsPrefix, bool Writes)> Keys) For(
        string target
    )
    {
        var scope = ConfigurationGrant.Parse(Read, target);
        if (!scope.CanMatch || (this == Service && NamePattern.IsPattern(scope.Target)))
        {
            throw new FormatException(
                scope.CanMatch
                    ? "A service needs the name of its application, such as orders or orders/prod."
                    : $"No configuration can match '{target}'. {ConfigurationGrant.NameRule}"
            );
        }

        var development = ((string[])["dev", "development"])
            .Where(name => this == Developer && NamePattern.Matches(scope.Environment, name))
            .Select(name => scope with { Right = Publish, Environment = name })
            .ToList();
        return (
            [.. Rights.Select(right => scope with { Right = right }), .. development],
            [
                .. KeysFor(scope),
                .. development.Select(static one => ($"{Registry}environments/{one.Environment}/", true, false)),
            ]
        );
    }

    /// <summary>A range of keys cannot express every pattern. Such a target gets no rights on services.</summary>
    private IEnumerable<(string, bool, bool)> KeysFor(ConfigurationGrant scope)
    {
        var (start, isAnywhere) = (scope.Application.TrimEnd('*'), scope.Environment == NamePattern.Any);
        if (NamePattern.IsPattern(start) || (!isAnywhere && NamePattern.IsPattern(scope.Environment)))
        {
            yield break;
        }

        var isExact = start == scope.Application;
        var services = isExact ? $"{start}/" : start;
        yield return isAnywhere
            ? ($"{Registry}instances/{services}", true, this == Service)
            : ($"{Registry}environments/{scope.Environment}/{start}", !isExact, this == Service);
        if (this == Service)
        {
            yield return ($"{Registry}instances/", true, false);
        }
        else if (this == OnCall && isAnywhere)
        {
            yield return ($"{Registry}maintenance/{(start.Length == 0 ? "" : $"instances/{services}")}", true, true);
        }
    }
}
