using Concord.Documents.Model;

namespace Concord.Documents.Foreign;

/// <summary>All foreign names of a store. Immutable.</summary>
public sealed class ForeignIndex
{
    /// <summary>In the order of their keys, so that names with a common start are neighbours.</summary>
    private readonly ForeignDocument[] _names;
    private readonly string[] _keys;
    private readonly ILookup<ConfigPath, ForeignDocument> _byPath;
    private readonly HashSet<(string System, string Application)> _applications;

    /// <summary>The application ids of Apollo's public namespaces, by ENV/NAMESPACE.</summary>
    private readonly Dictionary<string, string> _owners = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The environments of instances, by the id of their namespace in Nacos.</summary>
    private readonly Dictionary<string, string> _instanceEnvironments = [];

    /// <param name="names">Of two equal names, the first counts.</param>
    public ForeignIndex(IEnumerable<ForeignDocument> names)
    {
        var byKey = names.ToLookup(static one => KeyOf(one.System, one.Name));
        Duplicate = byKey.FirstOrDefault(static same => same.Count() > 1)?.First();
        _keys = [.. byKey.Select(static same => same.Key).Order(StringComparer.Ordinal)];
        _names = Array.ConvertAll(_keys, key => byKey[key].First());
        _byPath = _names
            .SelectMany(static name => name.Parts, static (name, part) => (name, part.Path))
            .ToLookup(static one => one.Path, static one => one.name);
        _applications =
        [
            .. _names.SelectMany(
                static name => name.Parts,
                static (name, part) => (name.System, part.Path.Application)
            ),
        ];
        foreach (var name in _names)
        {
            if (name is { System: ForeignSystems.Nacos, InstanceEnvironment: { } ofInstances })
            {
                _instanceEnvironments.TryAdd(name.Name.Split('/')[0], ofInstances);
            }

            if (
                name is { System: ForeignSystems.Apollo, IsPublic: true }
                && name.Name.Split('/') is [var environment, var owner, _, var space]
            )
            {
                _owners.TryAdd($"{environment}/{space}", owner);
            }
        }
    }

    /// <summary>A name that is listed twice.</summary>
    public ForeignDocument? Duplicate { get; }

    /// <summary>The revision of the store in which a list last changed.</summary>
    public long Revision { get; init; }

    public IReadOnlyList<ForeignDocument> All => _names;

    public ForeignDocument? Find(string system, string name) =>
        Array.BinarySearch(_keys, KeyOf(system, name), StringComparer.Ordinal) is >= 0 and var at ? _names[at] : null;

    public IEnumerable<ForeignDocument> StartingWith(string system, string start)
    {
        var key = KeyOf(system, start);
        var at = Array.BinarySearch(_keys, key, StringComparer.Ordinal);
        for (at = at < 0 ? ~at : at; at < _keys.Length && _keys[at].StartsWith(key, StringComparison.Ordinal); at++)
        {
            yield return _names[at];
        }
    }

    public IEnumerable<ForeignDocument> Of(ConfigPath path) => _byPath[path];

    /// <summary>True if the clients of this system read the application's documents by their names.</summary>
    public bool HasApplication(string system, string application) => _applications.Contains((system, application));

    public bool HasApplication(string application) =>
        ForeignSystems.All.Any(system => HasApplication(system, application));

    /// <summary>
    /// True for a document that was made in Concord, so that no client of this system reads it by name.
    /// </summary>
    public bool IsUnnamed(string system, ConfigPath path) =>
        !path.IsCopies && !path.IsConditional && !Of(path).Any(one => one.System == system);

    public string? EnvironmentOfInstances(string space) => _instanceEnvironments.GetValueOrDefault(space);

    public string? OwnerOfPublic(string environment, string space) =>
        _owners.GetValueOrDefault($"{environment}/{space}");

    /// <summary>The documents without a name that override a part. Its clients get their values in it.</summary>
    /// <param name="layers">Those of a view, lowest first.</param>
    public IEnumerable<ConfigPath> Above(string system, ConfigPath part, IEnumerable<ConfigPath> layers) =>
        layers
            .SkipWhile(layer => layer != part)
            .Where(layer =>
                (layer.Application, layer.Name) == (part.Application, part.Name) && IsUnnamed(system, layer)
            );

    /// <summary>Apollo ignores case. The others do not.</summary>
    private static string KeyOf(string system, string name) =>
        $"{system}:{(system == ForeignSystems.Apollo ? name.ToLowerInvariant() : name)}";
}
