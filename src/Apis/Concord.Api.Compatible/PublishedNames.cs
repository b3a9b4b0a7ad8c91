using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;

namespace Concord.Api.Compatible;

/// <summary>What an <see cref="IViewName"/> asks about the published configurations.</summary>
internal static class PublishedNames
{
    /// <summary>A migration puts Spring's <c>application.yml</c> into this application.</summary>
    public const string Shared = "shared";

    /// <summary>A foreign name as a migration stores it.</summary>
    public static string Fold(string text) =>
        string.Concat(text.ToLowerInvariant().Select(static c => ConfigNames.IsNameCharacter(c) ? c : '-'))
            .TrimStart('-', '.', '_');

    /// <summary>The same for an application. Concord uses two names for its traffic rules.</summary>
    public static string Application(string text) =>
        Fold(text) is var name && name is "gateway" or "routing" ? $"{name}-app" : name;

    public static bool HasApplication(this ConfigSnapshot published, string application) =>
        ConfigNames.IsName(application) && published.Published(application).Any();

    public static bool HasView(this ConfigSnapshot published, ViewKey key) =>
        published.Select(new(key)).Layers.IsComplete;

    /// <summary>Whether the application, or something that it imports, has documents for this environment.</summary>
    public static bool HasEnvironment(this ConfigSnapshot published, string application, string environment)
    {
        if (environment == ConfigNames.DefaultEnvironment || !ConfigNames.IsName(environment))
        {
            return false;
        }

        var spelled = published.Spelled(application, environment);
        return published.Published(application).Any(path => path.Environment == spelled)
            || published
                .Select(new(new(application, environment, [ConfigNames.DefaultName], Labels.Empty)))
                .Layers.Layers.Any(static layer => layer.Kind == LayerKind.ImportedEnvironment);
    }
}
