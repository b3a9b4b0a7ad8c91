namespace Concord.Registry.Model;

/// <summary>
/// The kind of an error, for programs. The texts that are sent (<see cref="RegistryErrorCodes.Word"/>) never change.
/// </summary>
public enum RegistryErrorCode
{
    InvalidRequest,
    InvalidName,
    TooLarge,
    TooMany,
    UnknownService,
    UnknownInstance,

    /// <summary>The id was registered again. The caller is an earlier instance with the same id.</summary>
    Superseded,

    /// <summary>The time to live ended before the renewal.</summary>
    Expired,

    /// <summary>Other callers kept changing the same data at the same time.</summary>
    Contention,

    Unauthenticated,
    PermissionDenied,
}

public static class RegistryErrorCodes
{
    public static string Word(this RegistryErrorCode code) =>
        code switch
        {
            RegistryErrorCode.InvalidRequest => "invalid_request",
            RegistryErrorCode.InvalidName => "invalid_name",
            RegistryErrorCode.TooLarge => "too_large",
            RegistryErrorCode.TooMany => "too_many",
            RegistryErrorCode.UnknownService => "unknown_service",
            RegistryErrorCode.UnknownInstance => "unknown_instance",
            RegistryErrorCode.Superseded => "superseded",
            RegistryErrorCode.Expired => "expired",
            RegistryErrorCode.Contention => "contention",
            RegistryErrorCode.Unauthenticated => "unauthenticated",
            RegistryErrorCode.PermissionDenied => "permission_denied",
            _ => throw new System.Diagnostics.UnreachableException(),
        };
}
