using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>Prints the effective values that a release would change, below the views that get them.</summary>
internal static class PreviewReport
{
    public static void Write(Screen screen, ReleasePreview preview)
    {
        screen.Line();
        screen.Line(preview is { Groups: [], Restricted: false } ? "No effective value changes." : "Effective values:");
        DistinctDiffs.WriteViews(screen, preview.Groups.SelectMany(PlacesOf));
        Note(preview.Truncated, "The release changes more than a preview can list.");
        Note(preview.Restricted, "The release reaches views that you may not read.");

        void Note(bool applies, string text)
        {
            if (applies)
            {
                screen.Line(new Ink("note: ", Palette.Warning), text);
            }
        }
    }

    private static IEnumerable<ChangedPlace> PlacesOf(PreviewGroup same) =>
        same.Views.Select(view => new ChangedPlace(view.Name, same.Changes) { Instances = view.Instances });
}
