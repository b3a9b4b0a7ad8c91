using Concord.Configuration.Releases;
using Concord.Protocol.V1;

namespace Concord.Configuration.Delivery;

public static class PreviewMessages
{
    public static Preview Of(ReleasePreview preview) =>
        new()
        {
            Groups = { preview.Groups.Select(Group) },
            Truncated = preview.Truncated,
            Restricted = preview.Restricted,
            Silent = { preview.Silent },
        };

    private static Preview.Types.Group Group(PreviewGroup group) =>
        new() { Views = { group.Views.Select(View) }, Changes = { group.Changes.Select(Messages.Change) } };

    private static Preview.Types.View View(PreviewedView view) =>
        view.Instances is { } count ? new() { Name = view.Name, Instances = count } : new() { Name = view.Name };
}
