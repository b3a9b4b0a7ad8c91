namespace Concord.Kernel;

/// <summary>Why a request was refused. All features use this shape, and each protocol has one mapping for it.</summary>
/// <param name="Field">The field of the request that is wrong, as the proto file names it. Empty if none is.</param>
/// <param name="Remedy">What the caller can do. Never empty.</param>
public abstract record RequestError(string Message, string Field, string Remedy)
{
    public abstract ErrorKind Kind { get; }

    /// <summary>The code for programs, such as <c>unknown_key</c>. It never changes.</summary>
    public abstract string Word { get; }
}

/// <summary>Carries a <see cref="RequestError"/> from a feature to the protocol that reports it.</summary>
public abstract class RequestException(string message, Exception? inner = null) : Exception(message, inner)
{
    public abstract RequestError Error { get; }
}
