using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>One configuration as it is written. Parts that the caller may not read are null.</summary>
/// <param name="Release">The release that wrote <paramref name="Document"/>.</param>
public sealed record StoredConfiguration(long Release, ConfigDocument? Document, StoredDraft? Draft, ConfigETag Mark)
{
    /// <summary>As SYSTEM:NAME.</summary>
    public IReadOnlyList<string> ForeignNames { get; private init; } = [];

    internal static StoredConfiguration Of(ConfigState state, ConfigPath path, long release) =>
        Read(state, state.Spelled(path), release) with
        {
            ForeignNames = [.. state.ForeignNames.Of(state.Spelled(path)).Select(static one => one.ToString())],
        };

    private static StoredConfiguration Read(ConfigState state, ConfigPath path, long release)
    {
        var mayRead = state.Rights.MayRead(path);
        if (!mayRead && (release != 0 || !state.Rights.MayReadDraft(path)))
        {
            state.Rights.RequireRead(path);
        }

        // The published part and the draft need different rights.
        var head = mayRead ? state.Head(path) : null;
        var draft = state.Rights.MayReadDraft(path) ? state.Draft(path) : null;
        if (head is null && draft is null)
        {
            throw Existence.UnknownConfiguration(state, path, "id");
        }

        if (release == 0)
        {
            return new(
                head?.Release ?? 0,
                head is null ? null : state.Document(head),
                draft,
                ConfigETag.Of(head, draft)
            );
        }

        Existence.RequireRelease(state, release, "release");
        var (touched, document) = state.At(path, release);
        return touched == 0
            ? throw new ConfigException(
                new ConfigError(
                    ConfigErrorCode.UnknownRelease,
                    $"{path} was not published before release {release}.",
                    "release",
                    "Choose a later release (see the history)."
                )
            )
            : new(touched, document, draft, new(touched, 0));
    }
}
