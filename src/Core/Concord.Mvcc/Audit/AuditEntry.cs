using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Concord.Mvcc.Audit;

/// <summary>An event as a link of the hash chain.</summary>
/// <param name="Sequence">Counts the entries from 1.</param>
/// <param name="Oldest">The oldest entry that retention kept. It tells retention from a removal at the start.</param>
/// <param name="Revision">The revision of the key space after the change.</param>
/// <param name="Previous">The hash of the entry before. Empty for entry 1.</param>
/// <param name="Hash">In lower-case hex.</param>
public sealed record AuditEntry(
    long Sequence,
    long Oldest,
    long Revision,
    AuditEvent Event,
    string Previous,
    string Hash
)
{
    /// <summary>
    /// SHA-256 of the other fields as netstrings, which a script can reproduce. It is a part of the meaning of a
    /// command, so it never changes.
    /// </summary>
    public string ComputeHash()
    {
        var (culture, utf8) = (CultureInfo.InvariantCulture, System.Text.Encoding.UTF8);
        string[] fields =
        [
            Previous,
            Sequence.ToString(culture),
            Oldest.ToString(culture),
            Revision.ToString(culture),
            Event.TimeUnixMs.ToString(culture),
            Event.Member,
            Event.User,
            Event.Author,
            Event.Address,
            Event.Action,
            Event.Target,
            Event.Detail,
            Event.Reason,
        ];
        var text = new StringBuilder();
        foreach (var field in fields)
        {
            text.Append(culture, $"{utf8.GetByteCount(field)}:{field},");
        }

        return Convert.ToHexStringLower(SHA256.HashData(utf8.GetBytes(text.ToString())));
    }
}
