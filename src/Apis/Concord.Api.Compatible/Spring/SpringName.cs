using System.Globalization;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Model;

namespace Concord.Api.Compatible.Spring;

/// <summary>An application with its active profiles, and a label.</summary>
/// <param name="Fallback">The environment if no profile is one.</param>
internal sealed record SpringName(
    string Application,
    string[] Profiles,
    SpringLabel Label,
    string Fallback,
    InstanceIdentity Instance
) : IViewName
{
    /// <summary>A migration puts the documents of Spring's profile "default" into this environment.</summary>
    private const string NoProfile = "no-profile";

    public string Configuration { get; init; } = ConfigNames.DefaultName;

    /// <summary>Which of the profiles that are environments is meant, from the lowest.</summary>
    public int Rank { get; init; }

    public bool DependsOn(string application) => application == Application;

    public ConfigQuery? Locate(ConfigSnapshot published)
    {
        if (Array.Find([Application, ForeignNames.Shared], published.HasApplication) is not { } application)
        {
            return null;
        }

        // A migration stores a combination of profiles as an environment such as prod.mysql.
        var combined = string.Join('.', Profiles);
        var environments = (published.HasEnvironment(application, combined) ? [combined] : Profiles)
            .Select(static profile => profile == "default" ? NoProfile : profile)
            .Where(name => published.HasEnvironment(application, name))
            .DefaultIfEmpty(Fallback);
        if (environments.ElementAtOrDefault(Rank) is not { } environment)
        {
            return null;
        }

        var key = ViewKey.From(application, environment, [Configuration], Label.Overlays, "path", Label.Release);
        return Configuration == ConfigNames.DefaultName || published.HasView(key) ? new(key, Instance) : null;
    }
}

/// <summary>What takes the place of a branch: the newest release, a fixed one, or the labels of overlays.</summary>
internal sealed record SpringLabel(long Release, KeyValuePair<string, string>[] Overlays)
{
    /// <exception cref="AdapterException">404, on which a client tries its next label.</exception>
    public static SpringLabel Parse(string text) =>
        text is "" or "main" or "master" ? new(0, [])
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var release) ? new(release, [])
        : Array.ConvertAll(text.Split(',', '&'), static one => one.Split('=')) is var pairs
        && Array.TrueForAll(pairs, static pair => pair.Length == 2)
            ? new(0, Array.ConvertAll(pairs, static pair => KeyValuePair.Create(pair[0], pair[1])))
        : throw AdapterErrors.NotFound(
            $"There is no label '{ConfigNames.Shorten(text)}'.",
            "Use main, the number of a release, or the labels of an overlay such as zone=eu-1."
        );
}
