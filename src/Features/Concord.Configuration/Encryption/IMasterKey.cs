namespace Concord.Configuration.Encryption;

/// <summary>
/// Wraps data keys. It is never in the store. A member asks it once for each data key, so its methods may block. They
/// throw <see cref="MasterKeyException"/>.
/// </summary>
public interface IMasterKey
{
    /// <summary>Names the key in the store and in messages.</summary>
    string Id { get; }

    string Wrap(byte[] dataKey);

    byte[] Unwrap(string wrapped);
}

public sealed class MasterKeyException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>The key may be right, but its service does not answer now.</summary>
    public bool IsTransient { get; init; }
}
