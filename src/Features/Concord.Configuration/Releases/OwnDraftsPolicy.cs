using Concord.Documents.Model;

namespace Concord.Configuration.Releases;

/// <summary>
/// Enforces <see cref="ReleaseRequest.OwnOnly"/>. A draft that the publisher may not see counts too, but the refusal
/// does not name it.
/// </summary>
public sealed class OwnDraftsPolicy : IChangePolicy
{
    public void Apply(ChangeContext context)
    {
        if (!context.Request.OwnOnly || context.Others.Count == 0)
        {
            return;
        }

        var visible = context.Others.Where(one => context.Visibility.MaySee(one.Path)).ToList();
        var named = visible.Take(5).Select(static one => $"{one.Path} by {string.Join(", ", one.Authors)}");
        throw new ConfigException(
            new ConfigError(
                ConfigErrorCode.Conflict,
                $"The release would contain drafts of others{(visible.Count > 0 ? ": " : "")}"
                    + $"{string.Join("; ", named)}.",
                "own_only",
                "Name your own configurations, or publish without this condition once the others agree."
            )
            {
                Path = visible.FirstOrDefault()?.Path,
            }
        );
    }
}
