using System.Security.Cryptography;
using System.Text;
using Concord.Client;
using Concord.Client.Kv;

namespace Concord.Cli.AccessFiles;

/// <summary>
/// What each policy and trust rule was when it last matched its file. Later changes are drift.
/// <code>
/// /concord/access/applied/v1/policy APP/ENV   a hash of each line
/// /concord/access/applied/v1/trust NAME
/// </code>
/// </summary>
internal sealed class AppliedAccess(ConcordClient client)
{
    private const string Prefix = "/concord/access/applied/v1/";

    private readonly Dictionary<string, KeyValue> _records = [];

    /// <summary>Only root may read the records, as only root may change what they describe.</summary>
    public async Task ReadAsync(CancellationToken stop)
    {
        await foreach (var record in client.Kv.GetPrefixAsync(Prefix, cancellationToken: stop))
        {
            _records[record.Key.ToString()[Prefix.Length..]] = record;
        }
    }

    /// <summary>
    /// What an export has seen. The next record ends its validity, because the files may then have left that state.
    /// </summary>
    public string StampOf(string subject, IEnumerable<string> present) =>
        Hash($"{_records.GetValueOrDefault(subject)?.ModRevision} {Record(present)}");

    public bool IsRecorded(string subject, IEnumerable<string> present) => Stored(subject) == Record(present);

    public Task RecordAsync(string subject, IEnumerable<string> lines, CancellationToken stop) =>
        client.Kv.PutAsync(Prefix + subject, Record(lines), cancellationToken: stop);

    public Task ForgetAsync(string subject, CancellationToken stop) =>
        client.Kv.DeleteAsync(KeyRange.Single(Prefix + subject), cancellationToken: stop);

    /// <summary>The fields that were changed by hand, and that the file would change again.</summary>
    public List<string> DriftOf(string subject, IReadOnlyList<string> present, IReadOnlyList<string> wanted)
    {
        var applied = Stored(subject)?.Split(' ') ?? [];
        return
        [
            .. present
                .Except(wanted)
                .Where(line => !applied.Contains(Hash(line)))
                .Concat(wanted.Except(present).Where(line => applied.Contains(Hash(line))))
                .Select(static line => line.Split(':')[0])
                .Distinct(),
        ];
    }

    private static string Record(IEnumerable<string> lines) => string.Join(' ', lines.Select(Hash));

    private static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8);

    private string? Stored(string subject) => _records.GetValueOrDefault(subject)?.Value.ToString();
}
