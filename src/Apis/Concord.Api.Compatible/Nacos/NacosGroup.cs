using Concord.Registry.Model;

namespace Concord.Api.Compatible.Nacos;

/// <summary>A group of services in a namespace.</summary>
/// <param name="Name">As the client has sent it.</param>
/// <param name="Suffix">Ends the names of its services in the registry.</param>
/// <param name="Scope">Begins an instance's scope, whose lines are namespace, group, service and cluster.</param>
internal sealed record NacosGroup(NacosSpace Space, string Name, string Suffix, string Scope)
{
    private const string Mark = ".g-";

    public static NacosGroup Of(string? space, string? name, NacosSpaces spaces)
    {
        var options = spaces.Options;
        var within = spaces.Of(RegistryNames.Text(space ?? "", NacosService.NameCharactersMax, "namespace"));
        name = RegistryNames.Text(name ?? NacosNames.DefaultGroup, NacosService.NameCharactersMax, "groupName");
        return options.NacosGroup(name) is { } folded
            ? new(within, name, Mark + folded, $"{within.Name}\n{options.NacosNames.GetValueOrDefault(name, name)}\n")
            : new(within, name, "", $"{within.Name}\n\n");
    }

    /// <summary>
    /// Nacos' instances exist only under the names that they were sent with. Those of other APIs follow the registry's
    /// rules, and a stored source may have no scope.
    /// </summary>
    public bool Has(RegistryInstance instance, string scope) =>
        instance.Record.Source is not { Api: NacosService.Api } source
        || (
            instance.Environment == Space.Environment
            && source.Scope?.StartsWith(scope, StringComparison.Ordinal) != false
        );

    /// <summary>The name of an instance's service. Null if it is not in this group.</summary>
    public string? ServiceOf(RegistryInstance instance) =>
        !instance.Serves(Space.Environment) || !Has(instance, Scope) ? null
        : instance.Record.Source is { Api: NacosService.Api, Scope: { } scope } ? scope[Scope.Length..].Split('\n')[0]
        : instance.Service.EndsWith(Suffix, StringComparison.Ordinal)
        && instance.Service[..^Suffix.Length] is var name
        && !name.Contains(Mark, StringComparison.Ordinal)
            ? name
        : null;
}
