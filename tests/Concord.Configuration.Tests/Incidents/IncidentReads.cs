using System.Text.RegularExpressions;
using Concord.Configuration.Resolution;
using Concord.Configuration.Reviews;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Tests.Configs;
using ConfigReleases = Concord.Configuration.Releases.ConfigReleases;
using ReleaseHistory = Concord.Configuration.Releases.ReleaseHistory;

namespace Concord.Tests.Incidents;

/// <summary>
/// Reads as users with few rights. Each value is written once, so it shows which document a response has revealed.
/// </summary>
/// <param name="origins">The document of each value.</param>
internal sealed partial class IncidentReads(
    ConfigCentre centre,
    IncidentRights rights,
    Dictionary<string, ConfigPath> origins,
    Func<string, Exception> violation
)
{
    private static readonly string[] Users = [.. IncidentRights.Services.Keys, "eve"];
    private static readonly string[] Views =
    [
        "shop/prod",
        "shop/prod@zone=a",
        "shop/dev",
        "shop/default",
        "shop/prod/internal",
        "common/prod",
        "common/default",
        "common/default/internal",
    ];

    /// <summary>A value has reached somebody only because of a share.</summary>
    public bool HasShared { get; private set; }

    /// <summary>Makes one request, and checks its response or its refusal.</summary>
    public async Task ProbeAsync(Random random, Func<string, ConfigReleases> releases, Action<string> note)
    {
        var kind = random.Next(8);
        var user = kind == 7 ? "eve" : Users[random.Next(Users.Length)];
        var path = ConfigCentre.Path(Views[random.Next(Views.Length)]);
        var release = random.NextInt64(1, centre.Store.State().LastRelease().Number + 1);
        var query = new ConfigQuery(
            new(path.Application, path.Environment, [path.Name], path.Selector, random.Next(3) == 0 ? release : 0),
            new(random.Next(2) == 0 ? Incident.Canary : "stable", "", 0, "")
        );
        note($"; {user} reads {query.Key} in way {kind}");
        var request = IncidentRights.Request(centre, user);
        var (reader, store) = (centre.Reader.For(request), centre.Store.For(request));
        try
        {
            switch (kind)
            {
                case 0 or 1:
                    Check(
                        user,
                        (await reader.GetAsync(query, default)).Settings.Select(static one => one.Value),
                        query
                    );
                    break;
                case 2:
                    var explained = await reader.ExplainAsync(query, "", SettingsPage.All, default);
                    var layers = explained.Settings.SelectMany(static one => one.Hidden.Append(one.Source));
                    Check(user, layers.Select(static one => one.Value), query);
                    break;
                case 3:
                    var stored = await reader.GetDocumentAsync(path, query.Key.Release, default);
                    Check(user, [stored.Document?.Content, stored.Draft?.Record.Content]);
                    break;
                case 4:
                    var (_, _, changes, _) = await new ReleaseHistory(store).GetAsync(release, default);
                    Check(user, changes.Select(static one => $"{one.Old} {one.New}"));
                    break;
                case 5:
                    Check(user, (await reader.SearchAsync("v", 100, default)).Found.Select(static one => $"{one}"));
                    break;
                default:
                    await PreviewAsync(
                        new(store, centre.Time, releases(user)),
                        user,
                        random.Next(2) == 0 ? "default" : "dev"
                    );
                    break;
            }
        }
        catch (ConfigException refusal)
        {
            Check(user, [refusal.Error.Message, refusal.Error.Remedy]);
        }
    }

    /// <param name="views">The published views that the texts are about.</param>
    public void Check(string user, IEnumerable<string?> texts, params ConfigQuery[] views)
    {
        foreach (var value in Value().Matches(string.Join(' ', texts)).Select(static one => one.Value))
        {
            var (origin, isSecret) = (
                origins[value],
                value.StartsWith(IncidentChecks.Secret, StringComparison.Ordinal)
            );
            if (rights.Holds(user, origin.Application, origin.Environment, isSecret))
            {
                continue;
            }

            HasShared = true;
            if (
                !Array.Exists(views, view =>
                    view.Key.Application == "shop"
                    && rights.IsSharedIn(user, view.Key.Environment, origin, isSecret)
                    && ValuesIn(view).Contains(value)
                )
            )
            {
                throw violation($"sharing reveals {value} of {origin} to {user}");
            }
        }
    }

    /// <summary>The drafts may change the imports. Only those that are published open anything.</summary>
    private async Task PreviewAsync(EditorPreviews previews, string user, string environment)
    {
        var outcome = await previews.PublishAsync(
            [ConfigCentre.Target($"shop/{environment}")],
            new(user, "", DryRun: true) { WithPreview = true },
            default
        );
        foreach (var group in outcome.Plan.Preview!.Groups)
        {
            foreach (var view in group.Views.Select(static one => ConfigCentre.Path(one.Name.Replace("+flags", ""))))
            {
                Check(
                    user,
                    group.Changes.Select(static one => $"{one.Old} {one.New}"),
                    new ConfigQuery(ConfigCentre.Key("shop", view.Environment, view.Selector.Text))
                );
            }
        }

        Check(user, outcome.Warnings);
    }

    /// <summary>The values in the published layers of a view, and the secrets that it delivers.</summary>
    private IEnumerable<string> ValuesIn(ConfigQuery query)
    {
        var state = centre.Store.State();
        var view = ResolvedView.Of(state, new ViewSelection(state, query));
        var side = view.Key.StateIn(state);
        return view
            .Layers.Layers.SelectMany(layer => Value().Matches(side.Document(layer.Head)!.Content))
            .Select(static one => one.Value)
            .Concat(view.Settings.Any(static one => SecretMask.IsIn(one.Value)) ? view.Revealed(state).Secrets : []);
    }

    [GeneratedRegex($@"\b(v|first|{IncidentChecks.Secret})\d+\b")]
    private static partial Regex Value();
}
