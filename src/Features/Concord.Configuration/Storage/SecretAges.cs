using Concord.Configuration.Encryption;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Storage;

/// <summary>
/// A secret is as old as the first version that has its mask. A rollback brings an old mask back, and a rotation of
/// keys keeps all masks. So neither makes a secret young.
/// </summary>
internal sealed class SecretAges(ConfigState state, ReleaseTimes times)
{
    private static readonly FactReader Masks = MasksOf;

    /// <summary>The age of the oldest secret in a value of this configuration. Null if it has none.</summary>
    public Since? Of(PublishedHead head, string value) =>
        SecretMask.AllIn(value).Select(mask => OfMask(head, mask)).MinBy(static one => one?.TimeUnixMs);

    private static Dictionary<string, string> MasksOf(
        ConfigPath path,
        ConfigDocument? document,
        IEnumerable<string> known
    ) => SecretMask.AllIn(document?.Content ?? "").Distinct().ToDictionary(static mask => mask, static _ => "");

    private Since? OfMask(PublishedHead head, string mask)
    {
        if (state.Facts.Of(state, head, Masks).GetValueOrDefault(mask) is not { } first)
        {
            return null;
        }

        // A value that was stored before a gap ended may have been published within it.
        var stored = state.Store.Get(SecretRecords.Value(head.Path, mask))?.CreateRevision ?? 0;
        return times.Of(head.Path, first with { FollowsGap = stored < first.GapRevision });
    }
}
