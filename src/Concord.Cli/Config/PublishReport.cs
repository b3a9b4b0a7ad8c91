using Concord.Cli.Output;
using Concord.Client.Configs;

namespace Concord.Cli.Config;

/// <summary>The JSON form of a release that was just made, or would be.</summary>
internal sealed record PublishedRelease
{
    public required long Release { get; init; }

    public required long Revision { get; init; }

    public required bool DryRun { get; init; }

    public required IReadOnlyList<KeyChange> Changes { get; init; }

    public required IReadOnlyList<ConfigurationPath> TextOnly { get; init; }

    public ReleasePreview? Preview { get; init; }

    public ChangeImpact? Impact { get; init; }

    /// <summary>Only with --wait.</summary>
    public ReleaseUptake? Outcome { get; init; }
}

/// <summary>Prints the result of publish and rollback: exactly what changed.</summary>
internal static class PublishReport
{
    public static void Warn(Invocation call, IEnumerable<string> warnings)
    {
        foreach (var warning in warnings)
        {
            call.ErrorScreen.Line(new Ink("warning: ", Palette.Warning), Visible.Of(warning));
        }
    }

    public static void Write(Invocation call, PublishResult result, string done, ReleaseUptake? outcome = null)
    {
        if (call.WantsJson)
        {
            call.WriteJson(Document(result) with { Outcome = outcome }, OutputJson.Pretty.PublishedRelease);
        }
        else
        {
            WriteChanges(call, result, done);
        }

        ImpactReport.Write(call, result.Impact, result.Warnings);
    }

    private static void WriteChanges(Invocation call, PublishResult result, string done)
    {
        if (result.DryRun)
        {
            call.Screen.Line(
                new Ink("Dry run", Palette.Warning),
                $": nothing is written. It would be release {result.Release}."
            );
        }
        else
        {
            call.Screen.Line(new Ink(done, Palette.Added), Ink.Dim($"  revision {result.Revision}"));
        }

        ChangeList.Write(call.Screen, result.Diff);
        call.Screen.Line(Ink.Dim(ChangeList.Summary(result.Diff)));
        if (result.Preview is { } preview)
        {
            PreviewReport.Write(call.Screen, preview);
        }
    }

    private static PublishedRelease Document(PublishResult result) =>
        new()
        {
            Release = result.Release,
            Revision = result.Revision,
            DryRun = result.DryRun,
            Changes = result.Diff.Changes,
            TextOnly = result.Diff.TextOnly,
            Preview = result.Preview,
            Impact = result.Impact,
        };
}
