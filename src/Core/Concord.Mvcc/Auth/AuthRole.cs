namespace Concord.Mvcc.Auth;

/// <param name="Permissions">Sorted by range.</param>
public sealed record AuthRole(string Name, IReadOnlyList<Permission> Permissions);
