namespace Concord.Mvcc.Auth;

/// <summary>An access that a caller must have to all keys of a range.</summary>
public sealed record RequiredRight(Access Access, KeyRange Range);
