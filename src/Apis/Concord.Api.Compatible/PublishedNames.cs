using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;

namespace Concord.Api.Compatible;

/// <summary>What a name of another system asks about the published configurations.</summary>
internal static class PublishedNames
{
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
