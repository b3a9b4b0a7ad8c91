using Concord.Mvcc;

namespace Concord.Http.Errors;

/// <summary>Why the access control refuses a request.</summary>
public enum AuthRefusal
{
    None = 0,

    /// <summary>The request names no user.</summary>
    UserEmpty,

    /// <summary>The token is unknown or expired, or no longer valid.</summary>
    InvalidToken,

    /// <summary>The token was issued at an earlier revision of the permissions.</summary>
    OldRevision,

    /// <summary>There is no such user, or the password is wrong.</summary>
    WrongPassword,

    PermissionDenied,

    /// <summary>Too many sign-ins are waiting.</summary>
    TooBusy,

    /// <summary>The credentials could not be checked: there is no leader, or it did not answer in time.</summary>
    Unavailable,
}

public static class AuthRefusals
{
    public static AuthRefusal Of(StoreError error) =>
        error switch
        {
            StoreError.UserEmpty => AuthRefusal.UserEmpty,
            StoreError.AuthOldRevision => AuthRefusal.OldRevision,
            StoreError.PermissionDenied => AuthRefusal.PermissionDenied,
            _ => throw new ArgumentOutOfRangeException(
                nameof(error),
                error,
                "The store refused for a reason that is not about access."
            ),
        };
}
