using Concord.Documents.Model;
using Concord.Protocol.V1;

namespace Concord.Configuration.Storage;

/// <summary>When releases were made. One request reads each record once. It checks no rights.</summary>
internal sealed class ReleaseTimes(ConfigState state)
{
    private readonly Dictionary<long, ReleaseRecord?> _records = [];

    /// <summary>0 if the release is pruned.</summary>
    public long TimeOf(long release) => Record(release)?.TimeUnixMs ?? 0;

    /// <summary>The authors of a draft have written it, and not who has published it.</summary>
    public Since Of(ConfigPath path, Fact fact)
    {
        var record = Record(fact.Release);
        var drafters = record?.Items.FirstOrDefault(item => item.Path == path.Text)?.DraftedBy;
        return new()
        {
            TimeUnixMs = record?.TimeUnixMs ?? 0,
            MayBeOlder = fact.FollowsGap,
            Author = fact.FollowsGap ? "" : string.Join(", ", drafters ?? [record?.Author ?? ""]),
        };
    }

    private ReleaseRecord? Record(long release) =>
        _records.TryGetValue(release, out var known) ? known : _records[release] = state.Release(release)?.Record;
}
