using System.ComponentModel;
using Concord.Configuration.Releases;

namespace Concord.Api.Native.Configs.Rest;

internal sealed record PreviewGroupBody(IReadOnlyList<PreviewedView> Views, IReadOnlyList<ChangeBody> Changes);

internal sealed record PreviewBody(
    [property: Description("The views of a group get the same changes.")] IReadOnlyList<PreviewGroupBody> Groups,
    [property: Description("The release changes more than is listed.")] bool Truncated,
    [property: Description("The release also reaches views that the caller may not read.")] bool Restricted,
    [property: Description("Members whose instances are not counted.")] IReadOnlyList<string> Silent
)
{
    public static PreviewBody Of(ReleasePreview preview) =>
        new(
            [
                .. preview.Groups.Select(static one => new PreviewGroupBody(
                    one.Views,
                    [.. one.Changes.Select(ChangeBody.Of)]
                )),
            ],
            preview.Truncated,
            preview.Restricted,
            preview.Silent
        );
}
