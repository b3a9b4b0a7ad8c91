namespace Concord.Protocol.V1;

/// <summary>What a report may say about keys. Clients send no more, and servers keep no more.</summary>
public static class UsageLimits
{
    /// <summary>
    /// For all keys of a <see cref="KeyUsage"/>, and for the changed keys: about 2,000 usual keys each.
    /// </summary>
    public const int Characters = 64 << 10;

    /// <summary>One key is enough to need a restart. The others are for people.</summary>
    public const int RestartKeys = 5;

    /// <summary>The first keys that fit.</summary>
    public static List<string> Cut(IEnumerable<string> keys)
    {
        var characters = 0;
        return [.. keys.TakeWhile(key => (characters += key.Length + 1) <= Characters)];
    }

    /// <summary>Keys that need a restart matter most, so they are cut last.</summary>
    public static KeyUsage Cut(KeyUsage usage)
    {
        var fitting = Cut(usage.AtStart.Concat(usage.Live).Concat(usage.Missing)).Count;
        var read = usage.AtStart.Count + usage.Live.Count;
        return new()
        {
            AtStart = { usage.AtStart.Take(fitting) },
            Live = { usage.Live.Take(fitting - usage.AtStart.Count) },
            Missing = { usage.Missing.Take(fitting - read) },
            Partial = usage.Partial || fitting < read,
        };
    }
}
