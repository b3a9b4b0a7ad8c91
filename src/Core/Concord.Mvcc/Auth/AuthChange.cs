namespace Concord.Mvcc.Auth;

/// <summary>A change of users, roles or permissions.</summary>
public abstract record AuthChange
{
    private protected AuthChange() { }
}

/// <summary>Switches access control on.</summary>
/// <param name="Secret">A new key for tokens, made by the proposer. Earlier tokens become invalid.</param>
public sealed record EnableAuth(ReadOnlyMemory<byte> Secret, long MadeUnixSeconds) : AuthChange;

public sealed record DisableAuth : AuthChange;

/// <summary>
/// Replaces the key for tokens if the present one has the number <paramref name="Replaced"/>. Only the server proposes
/// it.
/// </summary>
public sealed record ReplaceTokenKey(long Replaced, ReadOnlyMemory<byte> Secret, long MadeUnixSeconds) : AuthChange;

/// <param name="PasswordHash">Computed before the command is proposed, because hashing a password is slow on
/// purpose.</param>
public sealed record AddUser(string User, string PasswordHash, bool HasNoPassword) : AuthChange;

public sealed record DeleteUser(string User) : AuthChange;

public sealed record ChangePassword(string User, string PasswordHash) : AuthChange;

public sealed record GrantRole(string User, string Role) : AuthChange;

public sealed record RevokeRole(string User, string Role) : AuthChange;

public sealed record AddRole(string Role) : AuthChange;

public sealed record DeleteRole(string Role) : AuthChange;

/// <summary>Adds a permission, or changes the access of the one for the same range.</summary>
public sealed record GrantPermission(string Role, Permission Permission) : AuthChange;

public sealed record RevokePermission(string Role, KeyRange Range) : AuthChange;

/// <summary>
/// Changes that are applied together or not at all. Unlike single changes, they are not only for root: a caller may
/// change its own password, or name the permissions that allow the changes (<see cref="Caller.Required"/>).
/// </summary>
/// <param name="Changes">None of them is a batch.</param>
public sealed record AuthBatch(IReadOnlyList<AuthChange> Changes) : AuthChange;
