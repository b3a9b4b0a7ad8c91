using System.ComponentModel;
using System.Text.Json.Serialization;
using Concord.Mvcc.Audit;

namespace Concord.Api.Native.Audit;

[Description("An entry of the audit log, as 'concord audit export' writes it.")]
internal sealed record AuditEntryBody(
    long Sequence,
    DateTime Time,
    string User,
    string Author,
    string Address,
    string Member,
    string Action,
    string Target,
    string Detail,
    string Reason,
    long Revision,
    long Oldest,
    string Previous,
    string Hash
)
{
    public static AuditEntryBody Of(Protocol.V1.AuditEntry entry) =>
        new(
            entry.Sequence,
            DateTimeOffset.FromUnixTimeMilliseconds(entry.TimeUnixMs).UtcDateTime,
            entry.User,
            entry.Author,
            entry.Address,
            entry.Member,
            entry.Action,
            entry.Target,
            entry.Detail,
            entry.Reason,
            entry.Revision,
            entry.Oldest,
            entry.Previous,
            entry.Hash
        );
}

[Description("One page of the audit log. The list of outdated members is always empty.")]
internal sealed record AuditPageBody(
    IReadOnlyList<AuditEntryBody> Entries,
    bool More,
    IReadOnlyList<string> OutdatedMembers
);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(AuditPageBody))]
[JsonSerializable(typeof(AuditVerdict))]
[JsonSerializable(typeof(DateTimeOffset?))]
internal sealed partial class AuditJson : JsonSerializerContext;
