using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Registry.Model;
using Concord.Settings;

namespace Concord.Api.Compatible.Nacos;

/// <summary>Namespaces and groups, after the operator's renaming.</summary>
internal static class NacosNames
{
    public const string DefaultGroup = "DEFAULT_GROUP";

    public static string NacosEnvironment(this CompatibleOptions options, string? space) =>
        options.NacosNames.GetValueOrDefault(string.IsNullOrEmpty(space) ? "public" : space)
        ?? (space is null or "" or "public" ? options.Environment : ForeignNames.Fit(space));

    /// <summary>Null for the default group.</summary>
    public static string? NacosGroup(this CompatibleOptions options, string? group) =>
        (options.NacosNames.GetValueOrDefault(group ?? "") ?? group) is not (null or "" or DefaultGroup) and var name
            ? ForeignNames.Fold(name)
            : null;
}

/// <summary>A namespace of instances and their metadata.</summary>
/// <param name="Name">Two that share an environment differ in it, unless the operator has mapped them there.</param>
/// <param name="Environment">That of the registry.</param>
internal sealed record NacosSpace(string Name, string Environment);

/// <summary>Finds the environment of a namespace. The operator's renaming wins over that of a migration.</summary>
internal sealed class NacosSpaces(CompatibleOptions options, ConfigReader reader)
{
    public CompatibleOptions Options => options;

    public NacosSpace Of(string? space)
    {
        var isPublic = space is null or "" or "public";
        var id = isPublic ? "public" : space!;
        var migrated = options.NacosNames.ContainsKey(id) ? null : reader.EnvironmentOfInstances(id);
        var name = options.NacosNames.GetValueOrDefault(id)
            ?? (
                !isPublic ? space!
                : options.Environment == ConfigNames.DefaultEnvironment ? "public"
                : options.Environment
            );
        return new(
            name,
            RegistryNames.Environment(ForeignIdentity.NameOf(migrated ?? options.NacosEnvironment(space)), "namespace")
        );
    }
}

internal sealed record NacosContent(Answer Text, ConfigFormat Format, string? DeclaredType = null)
{
    public string Type => DeclaredType ?? Format.Word();
}

/// <summary>
/// A data id gives the document that has its name. Otherwise it names an application in the default group, and in
/// another group the group does.
/// </summary>
internal sealed class NacosDataId(NacosListenContext key, CompatibleOptions options, Asker asker)
    : IFollowedName<NacosContent?>
{
    private readonly string _stem = ForeignNames.Fold(DocumentName.Parse(key.DataId!).Stem);

    public NacosListenContext Key => key;

    public object Question { get; } =
        (ForeignSystems.Nacos, key.Tenant, key.Group, key.DataId, asker.Labels.Text, asker.Style);

    public InstanceIdentity Instance => asker.Instance;

    public Func<string, bool> DependsOn =>
        application =>
            application == ForeignNames.Shared
            || (Group ?? _stem).StartsWith(application.Split('-')[0], StringComparison.Ordinal);

    private string Environment { get; } = options.NacosEnvironment(key.Tenant);

    private string? Group { get; } = options.NacosGroup(key.Group);

    private DocumentName Document { get; } = DocumentName.Parse(key.DataId!);

    /// <summary>The client has chosen a namespace other than the public one.</summary>
    private bool NamesNamespace => key.Tenant is not (null or "" or "public");

    public NacosContent? Read(Reading reading)
    {
        if (Named(reading.Names) is { } name)
        {
            return reading.Whole(name, asker) is { } text ? new(text, name.Format, name.DeclaredType) : null;
        }

        // Clients read a data id without an extension as properties.
        var document = Document.Extension.Length > 0 ? Document : Document with { Extension = "properties" };
        return
            Locate(reading.Published) is { } query
            && reading.Find(ForeignSystems.Nacos, query, IsProfileOf(query.Key)) is { } find
            ? new(
                reading.Share((document.Format, IsProfileOf(query.Key), asker.Style), () =>
                    new(document.Render(find(), asker.Style))
                ),
                Document.Format ?? ConfigFormat.Text
            )
            : null;
    }

    public long BytesOf(NacosContent? answer) => answer?.Text.HeldBytes ?? 0;

    /// <summary>By the names that the client has sent, or else by those that the operator has mapped them to.</summary>
    private ForeignDocument? Named(ForeignIndex names)
    {
        var group = string.IsNullOrEmpty(key.Group) ? NacosNames.DefaultGroup : key.Group;
        return Find(NamesNamespace ? key.Tenant! : "public") ?? Find(Environment);

        ForeignDocument? Find(string space) =>
            names.Find(ForeignSystems.Nacos, $"{space}/{group}/{key.DataId}")
            ?? (
                options.NacosNames.GetValueOrDefault(group) is { } mapped
                    ? names.Find(ForeignSystems.Nacos, $"{space}/{mapped}/{key.DataId}")
                    : null
            );
    }

    /// <summary>Spring also asks for each name without its extension, and must not get the settings twice.</summary>
    private ConfigQuery? Locate(ConfigSnapshot published) =>
        (
            Group is null ? FindApplication(published)
            : _stem.Length is 0 or > ConfigLimits.NameCharacters ? null
            : KeyOf(ForeignNames.Application(Group), Environment, ForeignNames.Configuration(_stem))
        )
            is { } view
        && published.HasView(view)
        && (
            Group is not null
            || Document.Extension.Length > 0
            || DocumentName.IsText(published.Select(new(view)).Layers)
        )
            ? new(view, asker.Instance) { IsTyped = Document.IsTyped }
            : null;

    /// <summary>True if the profile has chosen the located view. Spring lays such a document over others.</summary>
    private bool IsProfileOf(ViewKey located) =>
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
        ViewKey.From(application, environment, [name], asker.Labels.Items, "dataId");
}
