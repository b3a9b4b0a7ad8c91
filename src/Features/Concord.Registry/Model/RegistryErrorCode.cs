using Concord.Kernel;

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
    public static string Word(this RegistryErrorCode code) => Describe(code).Word;

    public static ErrorKind Kind(this RegistryErrorCode code) => Describe(code).Kind;

    private static (string Word, ErrorKind Kind) Describe(RegistryErrorCode code) =>
        code switch
        {
            RegistryErrorCode.InvalidRequest => ("invalid_request", ErrorKind.Invalid),
            RegistryErrorCode.InvalidName => ("invalid_name", ErrorKind.Invalid),
            RegistryErrorCode.TooLarge => ("too_large", ErrorKind.TooLarge),
            RegistryErrorCode.TooMany => ("too_many", ErrorKind.LimitReached),
            RegistryErrorCode.UnknownService => ("unknown_service", ErrorKind.NotFound),
            RegistryErrorCode.UnknownInstance => ("unknown_instance", ErrorKind.NotFound),
            RegistryErrorCode.Superseded => ("superseded", ErrorKind.WrongState),
            RegistryErrorCode.Expired => ("expired", ErrorKind.WrongState),
            RegistryErrorCode.Contention => ("contention", ErrorKind.Conflict),
            RegistryErrorCode.Unauthenticated => ("unauthenticated", ErrorKind.Unauthenticated),
            RegistryErrorCode.PermissionDenied => ("permission_denied", ErrorKind.PermissionDenied),
            _ => throw new System.Diagnostics.UnreachableException(),
        };
}
