using Concord.Kernel;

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
    ReleasePruned,
    UnknownKey,
    UnknownImport,
    UnresolvedReference,
    CannotEdit,
    Conflict,
    NothingToPublish,
    Contention,

    /// <summary>A policy refuses the change, as do the next three.</summary>
    ReviewRequired,
    RolloutRequired,
    Frozen,
    LocksOut,

    /// <summary>The change does a harm that the request has not confirmed.</summary>
    Unconfirmed,
    UnknownPolicy,
    UnknownReview,
    UnknownSubscriber,
    UnknownWebhook,
    UnknownShare,

    /// <summary>The store holds something that this server cannot read.</summary>
    Unreadable,

    /// <summary>The request names no user, or its credentials are no longer valid.</summary>
    Unauthenticated,
    PermissionDenied,

    /// <summary>This member does not know the view, but it may lack the release that made it.</summary>
    NoLeader,
    InvalidSchema,
    UnknownSchema,
    SchemaViolation,

    /// <summary>The server was started without a master key.</summary>
    NoMasterKey,

    /// <summary>This member cannot decrypt secrets now. Another one may.</summary>
    SecretsUnavailable,

    /// <summary>A flag is off wherever the request could turn it off, but somebody keeps it.</summary>
    FlagStaysOn,
}

public static class ConfigErrorCodes
{
    public static string Word(this ConfigErrorCode code) => Describe(code).Word;

    public static ErrorKind Kind(this ConfigErrorCode code) => Describe(code).Kind;

    private static (string Word, ErrorKind Kind) Describe(ConfigErrorCode code) =>
        code switch
        {
            ConfigErrorCode.InvalidRequest => ("invalid_request", ErrorKind.Invalid),
            ConfigErrorCode.InvalidName => ("invalid_name", ErrorKind.Invalid),
            ConfigErrorCode.InvalidLabel => ("invalid_label", ErrorKind.Invalid),
            ConfigErrorCode.InvalidKey => ("invalid_key", ErrorKind.Invalid),
            ConfigErrorCode.UnknownFormat => ("unknown_format", ErrorKind.Invalid),
            ConfigErrorCode.MalformedDocument => ("malformed_document", ErrorKind.Invalid),
            ConfigErrorCode.TooLarge => ("too_large", ErrorKind.TooLarge),
            ConfigErrorCode.UnknownApplication => ("unknown_application", ErrorKind.NotFound),
            ConfigErrorCode.UnknownEnvironment => ("unknown_environment", ErrorKind.NotFound),
            ConfigErrorCode.UnknownConfiguration => ("unknown_configuration", ErrorKind.NotFound),
            ConfigErrorCode.UnknownRelease => ("unknown_release", ErrorKind.NotFound),
            ConfigErrorCode.ReleasePruned => ("release_pruned", ErrorKind.NotFound),
            ConfigErrorCode.UnknownKey => ("unknown_key", ErrorKind.NotFound),
            ConfigErrorCode.UnknownImport => ("unknown_import", ErrorKind.Unprocessable),
            ConfigErrorCode.UnresolvedReference => ("unresolved_reference", ErrorKind.Unprocessable),
            ConfigErrorCode.CannotEdit => ("cannot_edit", ErrorKind.Unprocessable),
            ConfigErrorCode.InvalidSchema => ("invalid_schema", ErrorKind.Invalid),
            ConfigErrorCode.UnknownSchema => ("unknown_schema", ErrorKind.NotFound),
            ConfigErrorCode.SchemaViolation => ("schema_violation", ErrorKind.Unprocessable),
            ConfigErrorCode.Conflict => ("conflict", ErrorKind.Conflict),
            ConfigErrorCode.NothingToPublish => ("nothing_to_publish", ErrorKind.WrongState),
            ConfigErrorCode.Contention => ("contention", ErrorKind.Conflict),
            ConfigErrorCode.ReviewRequired => ("review_required", ErrorKind.WrongState),
            ConfigErrorCode.RolloutRequired => ("rollout_required", ErrorKind.WrongState),
            ConfigErrorCode.Frozen => ("frozen", ErrorKind.WrongState),
            ConfigErrorCode.LocksOut => ("locks_out", ErrorKind.WrongState),
            ConfigErrorCode.Unconfirmed => ("unconfirmed", ErrorKind.WrongState),
            ConfigErrorCode.UnknownPolicy => ("unknown_policy", ErrorKind.NotFound),
            ConfigErrorCode.UnknownReview => ("unknown_review", ErrorKind.NotFound),
            ConfigErrorCode.UnknownSubscriber => ("unknown_subscriber", ErrorKind.NotFound),
            ConfigErrorCode.UnknownWebhook => ("unknown_webhook", ErrorKind.NotFound),
            ConfigErrorCode.UnknownShare => ("unknown_share", ErrorKind.NotFound),
            ConfigErrorCode.Unreadable => ("unreadable", ErrorKind.Internal),
            ConfigErrorCode.Unauthenticated => ("unauthenticated", ErrorKind.Unauthenticated),
            ConfigErrorCode.PermissionDenied => ("permission_denied", ErrorKind.PermissionDenied),
            ConfigErrorCode.NoLeader => ("no_leader", ErrorKind.Unavailable),
            ConfigErrorCode.NoMasterKey => ("no_master_key", ErrorKind.WrongState),
            ConfigErrorCode.SecretsUnavailable => ("secrets_unavailable", ErrorKind.Unavailable),
            ConfigErrorCode.FlagStaysOn => ("flag_stays_on", ErrorKind.WrongState),
            _ => throw new System.Diagnostics.UnreachableException(),
        };
}
