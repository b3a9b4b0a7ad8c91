namespace Concord.Documents.Model;

/// <summary>
/// What went wrong, for programs. They get the words of <see cref="ConfigErrorCodes.Word"/>, which never change.
/// </summary>
public enum ConfigErrorCode
{
    InvalidRequest,
    InvalidName,
    InvalidLabel,
    InvalidKey,
    UnknownFormat,
    MalformedDocument,
    TooLarge,
    UnknownApplication,
    UnknownEnvironment,
    UnknownConfiguration,
    UnknownRelease,
    UnknownKey,
    UnknownImport,
    UnresolvedReference,
    CannotEdit,
    Conflict,
    NothingToPublish,
    Contention,

    /// <summary>The store holds something that this server cannot read.</summary>
    Unreadable,

    /// <summary>The request names no user, or its credentials are no longer valid.</summary>
    Unauthenticated,
    PermissionDenied,

    /// <summary>This member does not know the view, but it may lack the release that made it.</summary>
    NoLeader,
}

public static class ConfigErrorCodes
{
    public static string Word(this ConfigErrorCode code) =>
        code switch
        {
            ConfigErrorCode.InvalidRequest => "invalid_request",
            ConfigErrorCode.InvalidName => "invalid_name",
            ConfigErrorCode.InvalidLabel => "invalid_label",
            ConfigErrorCode.InvalidKey => "invalid_key",
            ConfigErrorCode.UnknownFormat => "unknown_format",
            ConfigErrorCode.MalformedDocument => "malformed_document",
            ConfigErrorCode.TooLarge => "too_large",
            ConfigErrorCode.UnknownApplication => "unknown_application",
            ConfigErrorCode.UnknownEnvironment => "unknown_environment",
            ConfigErrorCode.UnknownConfiguration => "unknown_configuration",
            ConfigErrorCode.UnknownRelease => "unknown_release",
            ConfigErrorCode.UnknownKey => "unknown_key",
            ConfigErrorCode.UnknownImport => "unknown_import",
            ConfigErrorCode.UnresolvedReference => "unresolved_reference",
            ConfigErrorCode.CannotEdit => "cannot_edit",
            ConfigErrorCode.Conflict => "conflict",
            ConfigErrorCode.NothingToPublish => "nothing_to_publish",
            ConfigErrorCode.Contention => "contention",
            ConfigErrorCode.Unreadable => "unreadable",
            ConfigErrorCode.Unauthenticated => "unauthenticated",
            ConfigErrorCode.PermissionDenied => "permission_denied",
            ConfigErrorCode.NoLeader => "no_leader",
            _ => throw new System.Diagnostics.UnreachableException(),
        };
}
