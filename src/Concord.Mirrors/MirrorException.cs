namespace Concord.Mirrors;

/// <summary>The other store cannot be used as it is. Nothing was changed in it.</summary>
/// <param name="message">What is wrong.</param>
/// <param name="remedy">What a person can do about it.</param>
public sealed class MirrorException(string message, string remedy, Exception? inner = null) : Exception(message, inner)
{
    public string Remedy { get; } = remedy;

    /// <summary>The place holds more than <see cref="IMirrorStore.Limit"/> allows.</summary>
    public bool IsTooLarge { get; init; }
}
