using System.Globalization;
using Concord.Configuration.Delivery;
using Concord.Configuration.Resolution;
using Concord.Documents.Foreign;
using Concord.Documents.Model;

namespace Concord.Api.Compatible.Spring;

/// <summary>An application that is found by convention, with its active profiles and a label.</summary>
/// <param name="Fallback">The environment if no profile is one.</param>
internal sealed record SpringName(
    string Application,
    string[] Profiles,
    SpringLabel Label,
    string Fallback,
    InstanceIdentity Instance
)
{
    /// <summary>A migration puts the documents of Spring's profile "default" into this environment.</summary>
    private const string NoProfile = "no-profile";

    public string Configuration { get; init; } = ConfigNames.DefaultName;

    /// <summary>The view of each profile that is an environment, lowest first.</summary>
    public IEnumerable<ConfigQuery> Locate(ConfigSnapshot published)
    {
        // The files of a migrated repository are found by their names, so 'shared' may be a service there.
        string[] names = published.ForeignNames.HasApplication(ForeignSystems.Spring, ForeignNames.Shared)
            ? [Application]
            : [Application, ForeignNames.Shared];
        if (Array.Find(names, published.HasApplication) is not { } application)
        {
            return [];
        }

        // A migration stores a combination of profiles as an environment such as prod.mysql.
        var combined = string.Join('.', Profiles);
        var environments = (published.HasEnvironment(application, combined) ? [combined] : Profiles)
            .Select(static profile => profile == "default" ? NoProfile : profile)
            .Where(name => published.HasEnvironment(application, name))
            .DefaultIfEmpty(Fallback);
        return environments
            .Select(environment =>
                ViewKey.From(application, environment, [Configuration], Label.Overlays, "path", Label.Release)
            )
            .TakeWhile(key => Configuration == ConfigNames.DefaultName || published.HasView(key))
            .Select(key => new ConfigQuery(key, Instance));
    }
}

/// <summary>What takes the place of a branch: the newest release, a fixed one, or the labels of overlays.</summary>
internal sealed record SpringLabel(long Release, KeyValuePair<string, string>[] Overlays)
{
    /// <summary>As it was sent. It selects the repository that was migrated to the environment of this name.</summary>
    public string Branch { get; private init; } = "";

    /// <summary>It can be nothing else than a branch.</summary>
    public bool NeedsBranch { get; private init; }

    public static SpringLabel Parse(string text) =>
        (OfConcord(text) ?? new(0, []) { NeedsBranch = true }) with
        {
            Branch = text.Replace("(_)", "/", StringComparison.Ordinal),
        };

    /// <summary>404, on which a client tries its next label.</summary>
    public AdapterException Unknown() =>
        AdapterErrors.NotFound(
            $"There is no label '{ConfigNames.Shorten(Branch)}'.",
            "Use main, the --environment of a migration, the number of a release, or labels such as zone=eu-1."
        );

    private static SpringLabel? OfConcord(string text) =>
        text is "" or "main" or "master" ? new(0, [])
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var release) ? new(release, [])
        : Array.ConvertAll(text.Split(',', '&'), static one => one.Split('=')) is var pairs
        && Array.TrueForAll(pairs, static pair => pair.Length == 2)
            ? new(0, Array.ConvertAll(pairs, static pair => KeyValuePair.Create(pair[0], pair[1])))
        : null;
}
