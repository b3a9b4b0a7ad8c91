using System.Text.RegularExpressions;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

/// <summary>
/// Gives the folders of a repository their meaning. A Config Server reads the top folder, and then those that its
/// search-paths name. The repository does not record them, so without the option they are guessed.
/// </summary>
internal sealed partial class SpringFolders(SourceSet set, MigrationOptions options, ProfileNames names)
{
    public const string NotSearched = "The server does not find it with these --search-paths.";

    private const string Remedy = "Give the server's --search-paths, or '/' if it has none.";

    private readonly List<Regex> _patterns = [.. options.SearchPaths.Prepend("/").Select(one => Pattern(one, options))];

    /// <summary>The layers that the server finds by the names of applications and profiles, lowest first.</summary>
    public List<Layer> Search(IReadOnlyList<IGrouping<ExportFile, Layer>> files)
    {
        var folders = files.GroupBy(static file => file.Key.Folder).ToList();
        var found = options.SearchPaths.Count > 0 ? Match(folders) : Guess(folders);
        CheckOrder(found);
        return found.ConvertAll(static one => one.Layer);
    }

    /// <summary>True if a search path names the folder for all services, so that they ask without it.</summary>
    public bool IsCommon(string folder) =>
        options.SearchPaths.Count > 0
        && _patterns.Exists(pattern =>
            pattern.Match($"{folder}/") is { Success: true } match
            && !match.Groups["application"].Success
            && !match.Groups["profile"].Success
        );

    private static Regex Pattern(string path, MigrationOptions options)
    {
        var parts = path.Split('/', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Where(static part => part != ".")
            .Select(part =>
                part == "**"
                    ? "(?:[^/]+/)*"
                    : Regex
                        .Escape(part)
                        .Replace(@"\*", "[^/]*", StringComparison.Ordinal)
                        .Replace(@"\{application}", "(?<application>[^/]+)", StringComparison.Ordinal)
                        .Replace(@"\{profile}", "(?<profile>[^/]+)", StringComparison.Ordinal)
                        .Replace(@"\{label}", Regex.Escape(options.Environment ?? "main"), StringComparison.Ordinal)
                        + "/"
            );
        return new($@"\A/?{string.Concat(parts)}\z", RegexOptions.NonBacktracking);
    }

    private static bool IsShared(Layer layer) => layer.Application == ConfigNames.DefaultName;

    private List<Found> Match(List<IGrouping<string, IGrouping<ExportFile, Layer>>> folders)
    {
        var found = new List<Found>();
        var matches =
            from folder in folders
            let at = _patterns.FindIndex(pattern => pattern.IsMatch($"{folder.Key}/"))
            orderby at
            select (folder, at < 0 ? null : _patterns[at].Match($"{folder.Key}/").Groups);
        foreach (var (rank, (folder, groups)) in matches.Index())
        {
            var owner = groups?["application"] is { Success: true } application ? application.Value : null;
            var profile = groups?["profile"] is { Success: true } named ? named.Value : null;
            foreach (var layer in Split(folder))
            {
                var isRead =
                    groups is not null
                    && (owner is null || IsShared(layer) || layer.Application == owner)
                    && (profile is null || layer.Profile is null || layer.Profile == profile);
                if (isRead)
                {
                    found.Add(Found.Of(layer, owner, profile, rank));
                }
                else
                {
                    set.LeaveOut(layer.File, NotSearched);
                }
            }
        }

        return found;
    }

    /// <summary>A folder with the name of an application or a profile belongs to it.</summary>
    private List<Found> Guess(List<IGrouping<string, IGrouping<ExportFile, Layer>>> folders)
    {
        var top = folders.Find(folder =>
            folders.TrueForAll(other =>
                folder.Key is "" || $"{other.Key}/".StartsWith($"{folder.Key}/", StringComparison.Ordinal)
            )
        );
        var atTop = (top is null ? [] : Split(top)).Select(static one => one.Application).ToHashSet();
        var found = new List<Found>();
        foreach (var (rank, folder) in folders.Index())
        {
            var (path, own) = (folder.First().Key.Folders, Split(folder));
            var owner = path.LastOrDefault(one => !names.IsProfile(one) && !NeutralFolder().IsMatch(one));
            var profile = folder == top ? null : path.LastOrDefault(names.IsProfile);
            var isOfOwner =
                (folder != top || (folders.Count == 1 && path is [.., "resources"]))
                && own.TrueForAll(one => IsShared(one) || one.Application == owner);
            foreach (var one in own.Select(layer => Found.Of(layer, isOfOwner ? owner : null, profile, rank)))
            {
                // A server without search paths serves these services too, and gives them other values.
                var changesTop =
                    folder != top && (IsShared(one.Layer) ? atTop.Count > 0 : atTop.Contains(one.Layer.Application));
                if (changesTop && profile is null && !(isOfOwner && owner is not null))
                {
                    set.Doubt(
                        one.Layer.File,
                        $"It is left out, because a server skips its folder by default. {Remedy}"
                    );
                    continue;
                }

                if (changesTop)
                {
                    set.Doubt($"{folder.Key}/", $"It overrides top files, if the server searches it. {Remedy}");
                }

                found.Add(one);
            }
        }

        foreach (
            var same in found
                .Where(one => !atTop.Contains(one.Layer.Application))
                .GroupBy(static one => (one.Layer.Application, one.Layer.Profile))
        )
        {
            if (same.DistinctBy(static one => one.Folder).ToList() is [var lower, .., var upper])
            {
                set.Doubt(upper.Layer.File, $"It overrides {lower.Layer.File}, if the server searches both. {Remedy}");
            }
        }

        return found;
    }

    private List<Layer> Split(IEnumerable<IGrouping<ExportFile, Layer>> folder) =>
        [.. folder.SelectMany(static file => file).Select(names.Split).OrderBy(static one => !IsShared(one))];

    /// <summary>Foreign names have no folders, so Concord orders files as if they were all in one.</summary>
    private void CheckOrder(List<Found> found)
    {
        var byOwner = found.ToLookup(static one => one.Layer.Application);
        var pairs =
            from own in options.SearchPaths.Count > 0 ? found : []
            from other in byOwner[ConfigNames.DefaultName].Union(byOwner[own.Layer.Application])
            where own.Folder != other.Folder
            where own.Layer.Profile is null || other.Layer.Profile is null || own.Layer.Profile == other.Layer.Profile
            where own.InServer.CompareTo(other.InServer) * own.InConcord.CompareTo(other.InConcord) < 0
            select own.InServer.CompareTo(other.InServer) > 0 ? (own.Layer, other.Layer) : (other.Layer, own.Layer);
        foreach (var (upper, lower) in pairs)
        {
            var keys = upper.Document.Settings.Join(
                lower.Document.Settings,
                static one => SpringKeys.Relaxed(one.Key),
                static one => SpringKeys.Relaxed(one.Key),
                static (one, other) => one.Text == other.Text ? null : one.Key
            );
            foreach (var key in keys.OfType<string>())
            {
                set.Doubt(upper.File, $"Its '{key}' wins over {lower.File} in the server, but not here. Remove one.");
            }
        }
    }

    [GeneratedRegex(@"\A(?:src|main|resources|shared|common|global|application|config(?:s|urations?|-repo\w*)?)\z")]
    private static partial Regex NeutralFolder();

    /// <param name="Folder">The position of its folder in the search.</param>
    /// <param name="NamesProfile">The name of the file has a profile, and not only its folder.</param>
    private sealed record Found(Layer Layer, int Folder, bool NamesProfile)
    {
        public (bool, int) InServer => (NamesProfile, Folder);

        public (bool, bool, int) InConcord => (Layer.Profile is not null, !IsShared(Layer), Folder);

        public static Found Of(Layer layer, string? owner, string? profile, int folder) =>
            new(
                layer with
                {
                    Application = owner ?? layer.Application,
                    Profile = layer.Profile ?? profile,
                },
                folder,
                layer.Profile is not null
            );
    }
}
