using System.Globalization;

namespace Concord.Registry.Model;

/// <summary>
/// Selects instances. Two queries are equal if their canonical texts are equal, so they share one view.
/// </summary>
public sealed class InstanceQuery : IEquatable<InstanceQuery>
{
    private InstanceQuery(
        string service,
        string prefix,
        IReadOnlyList<string> tags,
        string zone,
        string version,
        IReadOnlyList<InstanceState> states,
        bool healthy,
        string environment = ""
    )
    {
        Service = service;
        Prefix = prefix;
        Tags = tags;
        Zone = zone;
        Version = version;
        States = states;
        Healthy = healthy;
        Environment = environment;
        Text = string.Create(
            CultureInfo.InvariantCulture,
            $"{service}|{prefix}|{string.Join(',', tags)}|{zone}|{version}|"
                + $"{string.Join(',', states.Select(static state => (int)state))}|{healthy}|{environment}"
        );
    }

    /// <summary>One service; empty for all that begin with <see cref="Prefix"/>.</summary>
    public string Service { get; }

    public string Prefix { get; }

    /// <summary>An instance must have all of these tags.</summary>
    public IReadOnlyList<string> Tags { get; }

    public string Zone { get; }

    public string Version { get; }

    /// <summary>An instance must be in one of these states. Empty: any state.</summary>
    public IReadOnlyList<InstanceState> States { get; }

    public bool Healthy { get; }

    /// <summary>The caller's environment. Empty if it names none.</summary>
    public string Environment { get; }

    /// <summary>All instances of one service, or the healthy ones.</summary>
    public bool IsWholeService => Service.Length > 0 && Zone.Length + Version.Length + Tags.Count + States.Count == 0;

    /// <summary>The canonical text of the query.</summary>
    public string Text { get; }

    public static InstanceQuery From(
        string service,
        string prefix,
        IEnumerable<string> tags,
        string zone,
        string version,
        IEnumerable<InstanceState> states,
        bool healthy,
        string field
    )
    {
        var at = field.Length == 0 ? "" : field + ".";
        if (service.Length > 0 && prefix.Length > 0)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "Give a service or a prefix, not both.",
                $"{at}prefix",
                "Leave out one of them."
            );
        }

        var wanted = states.Distinct().Order().ToList();
        if (healthy && wanted.Count > 0)
        {
            throw new RegistryException(
                RegistryErrorCode.InvalidRequest,
                "'healthy' cannot be combined with a filter for states.",
                $"{at}states",
                "Leave out one of them."
            );
        }

        return new(
            service.Length == 0 ? "" : RegistryNames.Service(service, $"{at}service"),
            RegistryNames.Prefix(prefix, $"{at}prefix"),
            Registration.CheckTags([.. tags], $"{at}tags"),
            RegistryNames.Word(zone, $"{at}zone"),
            RegistryNames.Word(version, $"{at}version"),
            wanted,
            healthy
        );
    }

    /// <summary>For a list of services. An empty tag selects all of them.</summary>
    public static InstanceQuery OfServices(string prefix, string tag) =>
        From("", prefix, tag.Length == 0 ? [] : [tag], "", "", [], healthy: false, "");

    /// <summary>The same query from a caller in an environment.</summary>
    public InstanceQuery In(string environment, string field) =>
        new(Service, Prefix, Tags, Zone, Version, States, Healthy, RegistryNames.Environment(environment, field));

    public bool Concerns(string service) =>
        Service.Length > 0 ? Service == service : service.StartsWith(Prefix, StringComparison.Ordinal);

    /// <param name="panic">The instance's service has too few healthy ones.</param>
    public bool Holds(RegistryInstance instance, bool panic) =>
        (!Healthy || instance.State.IsHealthy() || (panic && instance.State == InstanceState.Critical))
        && (States.Count == 0 || States.Contains(instance.State))
        && (Zone.Length == 0 || Zone == instance.Record.Zone)
        && (Version.Length == 0 || Version == instance.Record.Version)
        && Tags.All(instance.Record.Tags.Contains);

    public bool Equals(InstanceQuery? other) => other is not null && Text == other.Text;

    public override bool Equals(object? obj) => Equals(obj as InstanceQuery);

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);
}
