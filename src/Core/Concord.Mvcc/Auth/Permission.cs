namespace Concord.Mvcc.Auth;

/// <summary>
/// The access of a role to the keys of a range. A role has at most one permission for the same range.
/// </summary>
public sealed record Permission(Access Access, KeyRange Range)
{
    /// <summary>Compares ranges for the order of a role's permissions. 0 only for equal ranges.</summary>
    internal static int CompareRanges(KeyRange left, KeyRange right)
    {
        var order = left.Start.Span.SequenceCompareTo(right.Start.Span);
        return order != 0 ? order : left.End.Span.SequenceCompareTo(right.End.Span);
    }
}
