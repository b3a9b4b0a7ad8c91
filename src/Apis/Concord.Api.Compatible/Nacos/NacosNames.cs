using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;
using Concord.Settings;

namespace Concord.Api.Compatible.Nacos;

/// <summary>Namespaces and groups, after the operator's renaming.</summary>
internal static class NacosNames
{
    public const string DefaultGroup = "DEFAULT_GROUP";

    public static string NacosEnvironment(this CompatibleOptions options, string? space) =>
        options.NacosNames.GetValueOrDefault(string.IsNullOrEmpty(space) ? "public" : space)
        ?? (space is null or "" or "public" ? options.Environment : ForeignNames.Fold(space));

    /// <summary>Null for the default group.</summary>
    public static string? NacosGroup(this CompatibleOptions options, string? group) =>
        (options.NacosNames.GetValueOrDefault(group ?? "") ?? group) is not (null or "" or DefaultGroup) and var name
            ? ForeignNames.Fold(name)
            : null;
}

/// <summary>In the default group, a data id names an application. In another, the group does.</summary>
internal sealed record NacosDataId(
    string Environment,
    string? Group,
    DocumentName Document,
    Labels Labels,
    InstanceIdentity Instance
) : IViewName
{
    private readonly string _stem = ForeignNames.Fold(Document.Stem);

    /// <summary>The client has chosen a namespace other than the public one.</summary>
    public required bool NamesNamespace { get; init; }

    public bool DependsOn(string application) =>
        application == ForeignNames.Shared
        || (Group ?? _stem).StartsWith(application.Split('-')[0], StringComparison.Ordinal);

    /// <summary>Spring also asks for each name without its extension, and must not get the settings twice.</summary>
    public ConfigQuery? Locate(ConfigSnapshot published) =>
        (
            Group is null
                ? FindApplication(published)
                : KeyOf(ForeignNames.Application(Group), Environment, ForeignNames.Configuration(_stem))
        )
            is { } key
        && published.HasView(key)
        && (
            Group is not null || Document.Extension.Length > 0 || DocumentName.IsText(published.Select(new(key)).Layers)
        )
            ? new(key, Instance) { IsTyped = Document.IsTyped }
            : null;

    /// <summary>True if the profile has chosen the located view. Spring lays such a document over others.</summary>
    public bool IsProfileOf(ViewKey located) =>
        Group is null
        && ForeignNames.Application(_stem) != located.Application
        && _stem != "application"
        && !(NamesNamespace && located.Environment.Equals(Environment, StringComparison.OrdinalIgnoreCase));

    /// <summary>Reads <c>APP</c> or <c>APP-ENV</c>. The longest name of an application wins.</summary>
    private ViewKey? FindApplication(ConfigSnapshot published)
    {
        for (var end = _stem.Length; end > 0; end = _stem.LastIndexOf('-', end - 1))
        {
            var application = ForeignNames.Application(_stem[..end]);
            if (application == "application" && !published.HasApplication(application))
            {
                application = ForeignNames.Shared;
            }

            if (
                published.HasApplication(application)
                && (end == _stem.Length ? Environment : EnvironmentOf(published, application, _stem[(end + 1)..]))
                    is { } environment
            )
            {
                return KeyOf(application, environment, ConfigNames.DefaultName);
            }
        }

        return null;
    }

    /// <summary>Many teams keep <c>orders-dev.yml</c> in every namespace, so the namespace wins.</summary>
    private string? EnvironmentOf(ConfigSnapshot published, string application, string profile)
    {
        var exists = published.HasEnvironment(application, profile);
        var hasNamespace = NamesNamespace && published.HasEnvironment(application, Environment);
        return hasNamespace && (exists || profile is "dev" or "test" or "prod") ? Environment
            : exists ? profile
            : null;
    }

    private ViewKey KeyOf(string application, string environment, string name) =>
        ViewKey.From(application, environment, [name], Labels.Items, "dataId");
}
