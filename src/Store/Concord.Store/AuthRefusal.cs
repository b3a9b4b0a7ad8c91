using Concord.Mvcc;

namespace Concord.Store;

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

    /// <summary>The stable code, the message and the remedy.</summary>
    public static (string Code, string Message, string Remedy) Describe(this AuthRefusal refusal) =>
        refusal switch
        {
            AuthRefusal.UserEmpty => (
                "unauthenticated",
                "This server checks access, and the request names no user.",
                "Send a user name with its password, or a token."
            ),
            AuthRefusal.InvalidToken => (
                "invalid_token",
                "The token is unknown or expired, or its user has changed.",
                "Sign in again."
            ),
            AuthRefusal.OldRevision => (
                "outdated_token",
                "The token has ended, or the rights have changed since it was issued.",
                "Sign in again."
            ),
            AuthRefusal.WrongPassword => ("wrong_password", "The user name or the password is wrong.", "Check both."),
            AuthRefusal.PermissionDenied => (
                "permission_denied",
                "Permission denied.",
                "Ask for a role that has it. 'concord user show' and 'concord role show' list what a user may do."
            ),
            AuthRefusal.TooBusy => ("too_many_requests", "Too many sign-ins are waiting.", "Try again after a pause."),
            _ => (
                "no_leader",
                "The user could not be checked: there is no leader, or it did not answer in time.",
                "Try again, or ask another member."
            ),
        };
}
