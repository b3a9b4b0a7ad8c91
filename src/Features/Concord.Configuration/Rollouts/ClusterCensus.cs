using System.Text.Json;
using System.Text.Json.Serialization;
using Concord.Configuration.Delivery;
using Concord.Configuration.Storage;
using Concord.Store;

namespace Concord.Configuration.Rollouts;

/// <param name="Subscribers">The same object for as long as nothing changes.</param>
/// <param name="Silent">The members that did not answer, or that do not have the release yet.</param>
internal sealed record Census(IReadOnlyList<Subscriber> Subscribers, IReadOnlyList<string> Silent);

/// <summary>
/// Finds the subscribers of a release at all members. Nothing of this is stored, so an instance costs no write. A
/// member whose list has not changed answers with a few bytes. Thread-safe.
/// </summary>
public sealed class ClusterCensus(ConfigStore store, ConfigHub hub, ICluster cluster, ILogger<ClusterCensus> logger)
{
    /// <summary>A frozen member must not delay an abort.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(1);

    /// <summary>Whoever follows a release asks more often than this.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(10);

    private readonly RolloutLog _log = new(logger);
    private readonly Lock _lock = new();

    /// <summary>By the revision of the release, because numbers begin again if somebody deletes all keys.</summary>
    private readonly Dictionary<long, Entry> _entries = [];

    /// <summary>Answers another member. It blocks the thread of that member's connection.</summary>
    public ReadOnlyMemory<byte> Answer(string question)
    {
        try
        {
            var asked = JsonSerializer.Deserialize(question, CensusJson.Default.CensusQuestion)!;
            if (asked.Restart is { } workloads)
            {
                hub.Restart(workloads.ToHashSet());
                return default;
            }

            return EntryOf(asked.Release)?.Own.ListAsync().GetAwaiter().GetResult() is { } own
                ? JsonSerializer.SerializeToUtf8Bytes(
                    asked.Known.Contains(own.Stamp) ? own with { Subscribers = null } : own,
                    CensusJson.Default.MemberList
                )
                : default;
        }
        catch (Exception reason)
        {
            _log.CensusFailed(reason);
            return default;
        }
    }

    internal async Task<Census> TakeAsync(long release, CancellationToken cancellation)
    {
        if (EntryOf(release) is not { } entry)
        {
            return new([], [store.MemberName()]);
        }

        var (known, merged) = entry.Last;
        var question = new CensusQuestion(release, [.. known.Select(static list => list.Stamp)]);
        using var timeLimit = new CancellationTokenSource(TimeLimit);
        var answers = await cluster.AskOthersAsync(
            JsonSerializer.Serialize(question, CensusJson.Default.CensusQuestion),
            timeLimit.Token
        );
        List<MemberList> lists = [await entry.Own.ListAsync().WaitAsync(cancellation)];
        List<string> silent = [];
        foreach (var (member, answer) in answers)
        {
            if (answer is { IsEmpty: false } bytes)
            {
                var list = JsonSerializer.Deserialize(bytes.Span, CensusJson.Default.MemberList)!;
                lists.Add(list.Subscribers is null ? known.First(one => one.Stamp == list.Stamp) : list);
            }
            else
            {
                silent.Add(member);
            }
        }

        if (!lists.SequenceEqual(known))
        {
            entry.Last = new(lists, merged = Merge(lists));
        }

        return new(merged, silent);
    }

    /// <summary>Asks workloads at all members to restart. The caller repeats it until they do.</summary>
    internal async Task RestartAsync(IReadOnlyList<string> workloads)
    {
        // A question has at most 64 KiB, and JSON may write a character as six.
        var characters = 0;
        if (workloads.TakeWhile(one => (characters += one.Length) < 10_000).ToList() is [_, ..] first)
        {
            hub.Restart(first.ToHashSet());
            using var timeLimit = new CancellationTokenSource(TimeLimit);
            await cluster.AskOthersAsync(
                JsonSerializer.Serialize(new(0, [], first), CensusJson.Default.CensusQuestion),
                timeLimit.Token
            );
        }
    }

    /// <summary>An instance that has moved may still have a dead connection or an old poll at another member.</summary>
    private static List<Subscriber> Merge(List<MemberList> lists) =>
        [
            .. lists
                .SelectMany(static list => list.Subscribers!)
                .OrderByDescending(static one => one.Uptake is Uptake.Applied or Uptake.Rejected)
                .ThenByDescending(static one =>
                    (one.Reports, one.Uptake == Uptake.Delivered, one.Uptake, one.RestartMode, one.NeedsRestart)
                )
                .DistinctBy(static one => (one.Id, one.Workload)),
        ];

    /// <summary>Null if this member does not have the release.</summary>
    private Entry? EntryOf(long release)
    {
        if (store.State().RevisionOf(release) is not { } revision)
        {
            return null;
        }

        lock (_lock)
        {
            var entry = _entries[revision] = _entries.GetValueOrDefault(revision) ?? new(new(store, hub, release));
            entry.UsedAt = store.Time.GetTimestamp();
            foreach (var (unused, _) in _entries.Where(one => store.Time.GetElapsedTime(one.Value.UsedAt) > KeptFor))
            {
                _entries.Remove(unused);
            }

            return entry;
        }
    }

    private sealed record Lists(IReadOnlyList<MemberList> ByMember, IReadOnlyList<Subscriber> Merged);

    private sealed class Entry(MemberCensus own)
    {
        public MemberCensus Own => own;

        public Lists Last { get; set; } = new([], []);

        public long UsedAt { get; set; }
    }
}

/// <param name="Known">The stamps of the lists that the asker has.</param>
/// <param name="Restart">If set, it asks these workloads to restart instead.</param>
internal sealed record CensusQuestion(long Release, IReadOnlyList<long> Known, IReadOnlyList<string>? Restart = null);

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(CensusQuestion))]
[JsonSerializable(typeof(MemberList))]
internal sealed partial class CensusJson : JsonSerializerContext;
