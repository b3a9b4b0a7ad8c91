namespace Concord.Protocol.V1;

/// <summary>The words with which a request confirms a harm, in its field <c>confirm</c>.</summary>
public static class Harms
{
    /// <summary>Instances or roles may no longer read their settings, or a mirror stops.</summary>
    public const string LockOut = "lock-out";

    /// <summary>Running instances or mirrors lose a configuration.</summary>
    public const string Delete = "delete";

    /// <summary>It takes what other people have drafted.</summary>
    public const string Others = "others";

    /// <summary>A rollback or revert takes secrets back too.</summary>
    public const string Secrets = "secrets";

    /// <summary>A rollback or revert switches flags on too.</summary>
    public const string Flags = "flags";

    /// <summary>A document has a text that is probably not meant for services, such as a ciphertext.</summary>
    public const string AsWritten = "as-written";

    /// <summary>Services get a key that the release does not write with another spelling, value or type.</summary>
    public const string Reread = "reread";

    /// <summary>A running instance was asked, and would reject its new settings.</summary>
    public const string Rejected = "rejected";

    /// <summary>A clone gets other values than its source. No release takes this word.</summary>
    public const string Differences = "differences";

    /// <summary>The harms of a release.</summary>
    public static IReadOnlyList<string> All { get; } =
    [LockOut, Delete, Others, Secrets, Flags, AsWritten, Reread, Rejected];

    /// <summary>What somebody agrees to with the word, for a question or a check box.</summary>
    public static string ActionOf(string word) =>
        word switch
        {
            LockOut => "Lock these services out",
            Delete => "Delete what running services use",
            Others => "Include the drafts of others",
            Secrets => "Take the secrets back",
            Flags => "Switch the flags on",
            AsWritten => "Deliver the document as it is written",
            Reread => "Change the other keys too",
            Rejected => "Publish what running services would reject",
            Differences => "Clone with these differences",
            _ => $"Confirm '{word}'",
        };

    /// <summary>The last sentence of the remedy of a refusal.</summary>
    public static string HowToConfirm(IEnumerable<string> words) =>
        $"To do it anyway, add --confirm {string.Join(',', words)}.";
}
