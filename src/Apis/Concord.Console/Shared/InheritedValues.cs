using Concord.Protocol.V1;

namespace Concord.WebConsole.Shared;

/// <summary>A key that is new in its document may have a value already, from a lower layer.</summary>
public sealed class InheritedValues(Preview? preview)
{
    private readonly ILookup<(ConfigurationId, string), KeyChange> _effective = (preview?.Groups ?? [])
        .SelectMany(static group => group.Changes)
        .ToLookup(static one => (one.Id, one.Key));

    /// <summary>What the key changes for instances, once for each value that they have now.</summary>
    public IReadOnlyList<KeyChange> Of(KeyChange added) =>
        [.. _effective[(added.Id, added.Key)].DistinctBy(static one => (one.Kind, one.OldValue, one.OldType))];

    /// <summary>The change as <see cref="ChangeTable"/> shows it.</summary>
    public KeyChange Fill(KeyChange change) =>
        change.Kind == KeyChange.Types.Kind.Added && Of(change) is [{ Kind: KeyChange.Types.Kind.Changed } only]
            ? new(change)
            {
                Kind = only.Kind,
                OldValue = only.OldValue,
                OldIsNull = only.OldIsNull,
                OldType = only.OldType,
            }
            : change;
}
