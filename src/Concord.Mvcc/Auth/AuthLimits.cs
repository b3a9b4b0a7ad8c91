namespace Concord.Mvcc.Auth;

/// <summary>
/// Limits for users and roles. All of them are in the memory of every member and in every snapshot. The limits keep
/// them at a few hundred megabytes, even if a script adds them in an endless loop. They are far above what people
/// manage by hand.
/// </summary>
public static class AuthLimits
{
    public const int UsersMax = 200_000;

    public const int RolesMax = 20_000;

    /// <summary>
    /// This limit is needed because the permissions of a user are computed from all its roles when one of them changes.
    /// </summary>
    public const int RolesPerUserMax = 1_000;

    public const int PermissionsPerRoleMax = 10_000;

    /// <summary>This limit is needed because names are in each command and token.</summary>
    public const int NameCharactersMax = 256;
}
