namespace Concord.Protocol.V1;

public sealed partial class FlagChangeText
{
    /// <summary>True if the changed key belongs to this flag, so that people need not see it too.</summary>
    public bool Covers(KeyChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return Equals(change.Id, Id) && change.Key.StartsWith($"{Name}:", StringComparison.OrdinalIgnoreCase);
    }
}
