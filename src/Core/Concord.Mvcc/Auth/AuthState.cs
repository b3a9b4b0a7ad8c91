using System.Collections.Immutable;

namespace Concord.Mvcc.Auth;

/// <summary>
/// The users and roles, and whether access control is on. It is immutable and part of the replicated state.
/// </summary>
public sealed record AuthState
{
    private static readonly StringComparer Order = StringComparer.Ordinal;

    /// <summary>The state of a cluster that never had users.</summary>
    public static AuthState Initial { get; } = new();

    public bool IsEnabled { get; init; }

    /// <summary>
    /// Counts the changes that can change permissions, starting at 1. It is independent of the key space's revision.
    /// </summary>
    public long Revision { get; init; } = 1;

    /// <summary>Counts all changes. Equal numbers mean equal states.</summary>
    public long Changes { get; init; }

    public ImmutableSortedDictionary<string, AuthUser> Users { get; init; } =
        ImmutableSortedDictionary.Create<string, AuthUser>(Order);

    public ImmutableSortedDictionary<string, AuthRole> Roles { get; init; } =
        ImmutableSortedDictionary.Create<string, AuthRole>(Order);

    /// <summary>The key that signs new tokens. Null while access control is off.</summary>
    public TokenKey? Key { get; init; }

    /// <summary>The previous key. Its tokens are valid until they expire.</summary>
    public TokenKey? FormerKey { get; init; }

    public long LastKeyNumber { get; init; }

    /// <summary>The memory of the users and roles, roughly. It is not stored.</summary>
    public long SizeBytes { get; internal init; }

    internal static ImmutableSortedSet<string> NoRoles { get; } = ImmutableSortedSet.Create<string>(Order);

    public AuthUser? User(string name) => Users.GetValueOrDefault(name);

    /// <summary>The stored user that a caller acts as. A <see cref="WorkloadName"/> has that of its rule.</summary>
    public AuthUser? AccountOf(string caller) =>
        User(caller)
        ?? (
            WorkloadName.Parse(caller) is { } workload && User(workload.Rule) is { HasNoPassword: true } rule
                ? rule
                : null
        );

    public AuthRole? Role(string name) => Roles.GetValueOrDefault(name);

    /// <summary>Looks up the permissions of a caller.</summary>
    /// <param name="rights"><see cref="AccessRights.Everything"/> while access control is off. Not null if the result
    /// is <see cref="StoreError.None"/>.</param>
    public StoreError Identify(Caller? caller, out AccessRights? rights)
    {
        rights = null;
        if (!IsEnabled)
        {
            rights = AccessRights.Everything;
            return StoreError.None;
        }

        if (caller is null)
        {
            return StoreError.UserEmpty;
        }

        if (AccountOf(caller.User) is not { } user)
        {
            return caller.IsMachine ? StoreError.AuthOldRevision : StoreError.PermissionDenied;
        }

        if (user.ChangedRevision > caller.AuthRevision)
        {
            return StoreError.AuthOldRevision;
        }

        rights = user.Name == caller.User ? user.Rights(this) : user.RightsOfWorkload(this, caller.User);
        return StoreError.None;
    }
}
