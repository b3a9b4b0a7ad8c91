using Concord.Configuration.Delivery;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Overview;

/// <summary>The <see cref="FlagWords"/> of one document in a release, for the feed.</summary>
internal sealed record FlagDigest(IReadOnlyList<ViewAccess> Access, IReadOnlyList<FlagChangeText> Texts)
{
    public static FlagDigest Of(ConfigState state, long release, ConfigPath path, IEnumerable<KeyChange> changes)
    {
        var words = FlagWords.Of(
            () => state.Around(release),
            FlagSet.KeyOf(path),
            changes.Select(static one => one.Key)
        );
        var texts = words.Flags.Select(one => new FlagChangeText
        {
            Id = Messages.Id(path),
            Name = one.Name,
            Before = OverviewFields.Cut(one.Before),
            After = OverviewFields.Cut(one.After),
        });
        return new(words.Access, [.. texts]);
    }
}
