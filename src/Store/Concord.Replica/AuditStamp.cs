using System.Net;
using Concord.Mvcc;

namespace Concord.Replica;

/// <summary>Completes an audit event with what only the proposing member knows, and bounds its size.</summary>
internal static class AuditStamp
{
    /// <summary>Enough for dozens of paths. An entry then takes a few kilobytes at most.</summary>
    private const int CharactersMax = 1000;

    public static AuditEvent Apply(AuditEvent audit, ReplicaOptions options, FeatureLevel level)
    {
        var now = options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var since = options.AuditRetention > TimeSpan.Zero ? now - (long)options.AuditRetention.TotalMilliseconds : 0;
        return audit with
        {
            Target = Cut(audit.Target),
            Detail = Cut(audit.Detail),
            Reason = Cut(audit.Reason),
            User = Cut(audit.User),
            Author = Cut(audit.Author),
            Address = Readable(audit.Address),
            Member = options.Identity.Name,
            TimeUnixMs = now,
            Options = audit.Options with
            {
                KeepBytes = options.AuditRetentionBytes,
                KeepSinceUnixMs = since,
                Level = level,
            },
        };
    }

    /// <summary>Requests name an IPv6 client by the hex digits of its network.</summary>
    private static string Readable(string address) =>
        address.Length == 16 && address.All(char.IsAsciiHexDigit)
            ? $"{new IPAddress(Convert.FromHexString(address.PadRight(32, '0')))}/64"
            : address;

    private static string Cut(string text) => text.Length <= CharactersMax ? text : $"{text[..CharactersMax]}…";
}
