namespace Concord.Mvcc.Auth;

/// <summary>
/// Limits for users and roles. All of them are in the memory of every member and in every snapshot. The limits are
/// far above what people manage by hand. They are the same for all members, so a server also refuses additions that are
/// too large for its own memory (<see cref="AuthState.SizeBytes"/>).
/// </summary>
public static class AuthLimits
{
    public const int UsersMax = 200_000;

    public const int RolesMax = 20_000;

    /// <summary>
    /// This limit is needed because each check of a permission searches all roles of the user.
    /// </summary>
    public const int RolesPerUserMax = 1_000;

    public const int PermissionsPerRoleMax = 10_000;

    /// <summary>This limit is needed because names are in each command and token.</summary>
    public const int NameCharactersMax = 256;
}
