using V1 = Concord.Protocol.V1;

namespace Concord.Client.Configs;

/// <summary>What a release would change for instances: all layers merged, and references filled in.</summary>
/// <param name="Truncated">The release changes more than is listed.</param>
/// <param name="Restricted">It also reaches views that the caller may not read.</param>
/// <param name="Silent">Members that did not answer. Their instances are not counted.</param>
public sealed record ReleasePreview(
    IReadOnlyList<PreviewGroup> Groups,
    bool Truncated,
    bool Restricted,
    IReadOnlyList<string> Silent
)
{
    internal static ReleasePreview? From(V1.Preview? preview) =>
        preview is null
            ? null
            : new([.. preview.Groups.Select(Group)], preview.Truncated, preview.Restricted, [.. preview.Silent]);

    private static PreviewGroup Group(V1.Preview.Types.Group group) =>
        new(
            [.. group.Views.Select(static one => new PreviewedView(one.Name, one.HasInstances ? one.Instances : null))],
            [.. group.Changes.Select(ConfigsMapping.ToRecord)]
        );
}

/// <summary>Views that get the same changes. The path of a change is the layer that its value comes from.</summary>
public sealed record PreviewGroup(IReadOnlyList<PreviewedView> Views, IReadOnlyList<KeyChange> Changes);

/// <summary>A view that a release changes.</summary>
/// <param name="Name">APP/ENV[/NAME+NAME][@labels].</param>
/// <param name="Instances">The connected instances that get exactly this view; null if they were not counted.</param>
public sealed record PreviewedView(string Name, int? Instances);
