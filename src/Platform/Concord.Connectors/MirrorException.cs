namespace Concord.Connectors;

/// <summary>The other store cannot be used as it is. Nothing was changed in it.</summary>
/// <param name="message">What is wrong. A long one is cut.</param>
/// <param name="remedy">What a person can do about it.</param>
public sealed class MirrorException(string message, string remedy, Exception? inner = null)
    : Exception(message.Length <= CharactersMax ? message : message[..CharactersMax] + "...", inner)
{
    /// <summary>A message may quote the store. It goes to the log and into the state of the mirror.</summary>
    private const int CharactersMax = 2048;

    public string Remedy { get; } = remedy;

    /// <summary>It can end without a change of the mirror, as when the store is down.</summary>
    public bool IsTransient { get; init; }

    /// <summary>The place holds more than <see cref="IMirrorStore.Limit"/> allows.</summary>
    public bool IsTooLarge { get; init; }
}
