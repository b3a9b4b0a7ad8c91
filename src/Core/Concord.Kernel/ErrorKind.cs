namespace Concord.Kernel;

/// <summary>The class of a <see cref="RequestError"/>, from which a protocol chooses its status.</summary>
public enum ErrorKind
{
    Invalid,
    TooLarge,
    NotFound,

    /// <summary>Somebody else changed the same data meanwhile.</summary>
    Conflict,

    /// <summary>The request does not apply to the present state.</summary>
    WrongState,

    /// <summary>The request is well-formed, but its result would not be valid.</summary>
    Unprocessable,

    /// <summary>There would be too many of something. A retry does not help.</summary>
    LimitReached,
    Unauthenticated,
    PermissionDenied,

    /// <summary>A queue or a memory budget is full. A retry after a pause helps.</summary>
    Overloaded,

    /// <summary>The disk or the quota is full.</summary>
    NoSpace,
    Unavailable,
    Internal,
}
