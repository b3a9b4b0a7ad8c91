using Concord.Documents.Foreign;
using Concord.Documents.Model;

namespace Concord.Configuration.Resolution;

/// <summary>In Spring, a profile's file wins over all files without one, also the application's own.</summary>
internal static class SpringOrder
{
    /// <summary>The layers as Spring's clients stack them, lowest first. They do not get the copies.</summary>
    public static List<Layer> Of(ForeignIndex names, IEnumerable<Layer> layers)
    {
        List<Layer> plain = [];
        List<Layer> ofProfile = [];
        foreach (var layer in layers.Where(static one => !one.Head.Path.IsCopies))
        {
            (IsOfProfile(layer.Head.Path) ? ofProfile : plain).Add(layer);
        }

        return [.. plain, .. ofProfile];

        bool IsOfProfile(ConfigPath path)
        {
            if (names.Of(path).FirstOrDefault(static name => name.System == ForeignSystems.Spring) is { } file)
            {
                var stem = Path.GetFileNameWithoutExtension(file.Name);
                return stem != ConfigNames.DefaultName && ForeignNames.Application(stem) != path.Application;
            }

            // A document without a name is set in the files below it, or stands for the file of a new profile.
            return ofProfile.Exists(lower => lower.Head.Path.Application == path.Application)
                || (names.HasApplication(ForeignSystems.Spring, path.Application) && IsProfile(path.Environment));
        }

        bool IsProfile(string environment) =>
            environment != ConfigNames.DefaultEnvironment
            && !names.StartingWith(ForeignSystems.Spring, $"{environment}/").Any();
    }
}
