using Concord.Admission;
using Concord.Configuration.Model;
using Concord.Configuration.Releases.Impacts;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Store;
using Google.Protobuf;
using Presence = Concord.Protocol.V1.ListInstancesResponse.Types.Presence;

namespace Concord.Configuration.Delivery;

/// <summary>
/// The instances that are connected to any member of the cluster. They are not stored. Each member knows its own
/// instances, and is asked by the others if somebody wants the list.
/// </summary>
public sealed class FleetInstances(ConfigHub hub, ConfigStore store, OtherServers servers, TimeProvider time)
{
    /// <summary>An answer is reused for this time, because open pages often ask for the same list.</summary>
    private static readonly TimeSpan IsFresh = TimeSpan.FromMilliseconds(500);

    /// <summary>While a member is silent, answers up to this age spare callers the wait for it.</summary>
    private static readonly TimeSpan StaleMax = TimeSpan.FromSeconds(10);

    /// <summary>How long a member may take to answer. A frozen member must not delay a page.</summary>
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(1);

    /// <summary>
    /// This many instances fit into one answer between members. A member with more connections sends only these.
    /// It sends fewer if they would take more than an eighth of its memory.
    /// </summary>
    private const int ToldMax = 30_000;

    /// <summary>
    /// The size of that answer. Clients choose its texts, and it is copied several times on both sides. With the
    /// lengths of its entries, it must stay below the 24 MiB of a message between members.
    /// </summary>
    private static readonly long ToldBytesMax = Math.Min(ProcessLimits.MemoryBytes / 32, 23 << 20);

    private const int LargeFleet = 1_000;

    private static readonly Comparer<string> LastFirst = Comparer<string>.Create(
        static (one, other) => string.CompareOrdinal(other, one)
    );

    private readonly Lock _lock = new();
    private Task<Others>? _asked;
    private volatile Others? _last;
    private long _askedAt;
    private bool _isLastRecent;

    /// <param name="Silent">Members that did not answer.</param>
    /// <param name="Mark">It changes if the list has changed.</param>
    public sealed record Others(IReadOnlyList<ConnectedInstance> Instances, IReadOnlyList<string> Silent, int Mark)
    {
        public IReadOnlyList<long> FixedReleases { get; init; } = [];

        public IReadOnlyList<ConnectedInstance> Absent { get; init; } = [];

        /// <summary>The latest start of one of these members.</summary>
        public long StartedUnixMs { get; init; }
    }

    /// <summary>What this member answers to the others.</summary>
    public ReadOnlyMemory<byte> Tell()
    {
        var (room, bytes) = (ProcessLimits.MemoryBytes / 8, 0L);
        var member = store.MemberName();
        var own = hub.Instances(store, null, null)
            .Select(one => ConnectedInstance.Of(one, member, null))
            .Concat(hub.Reads.All());
        var usages = new OrderedDictionary<ByteString, int>(ReferenceEqualityComparer.Instance);
        var usageBytes = 0L;
        var isUnmissed = hub.Absent.All().ToLookup(static one => one.Status.Presence == Absences.Unmissed);
        return new ListInstancesResponse
        {
            Entries = { Fitting(own) },
            Absent = { Fitting(isUnmissed[false]) },
            Unmissed = { Fitting(isUnmissed[true]) },
            FixedReleases = { hub.FixedReleases() },
            Usages = { usages.Keys },
            StartedUnixMs = hub.StartedUnixMs,
        }.ToByteArray();

        IEnumerable<ListInstancesResponse.Types.Entry> Fitting(IEnumerable<ConnectedInstance> instances) =>
            instances
                .Take(ToldMax)
                .TakeWhile(one => (room -= one.AnswerBytes) >= 0)
                .Select(Entry)
                .TakeWhile(one => (bytes += one.CalculateSize()) + usageBytes <= ToldBytesMax);

        // Usages must not displace instances, so they get only a part of the answer. The others stay unknown.
        ListInstancesResponse.Types.Entry Entry(ConnectedInstance one)
        {
            var entry = Messages.Instance(one);
            entry.NamedParts = one.Status.Parts.Text;
            if (one.Status is { Usage: { } usage, Presence: Presence.Connected })
            {
                if (usageBytes < ToldBytesMax / 4 && usages.TryAdd(usage, usages.Count + 1))
                {
                    usageBytes += usage.Length;
                }

                entry.Usage = usages.GetValueOrDefault(usage);
            }

            return entry;
        }
    }

    /// <summary>As <see cref="LocalInstances.Instances"/>, but for all members.</summary>
    /// <param name="asker">The store with the rights of the caller.</param>
    /// <param name="page">The list has only this page and the instance after it.</param>
    /// <exception cref="ConfigException">There is none, and no such application or environment either.</exception>
    public async Task<(IReadOnlyList<ConnectedInstance> Instances, IReadOnlyList<string> Silent)> ListAsync(
        ConfigStore asker,
        string? application,
        string? environment,
        CancellationToken cancellation,
        Page? page = null
    )
    {
        // The answer is taken only with the permit. A queued list would otherwise keep an old one in memory.
        await OthersAsync();
        return await asker.RunAsync(WorkClass.ConfigRead, List, cancellation);

        (IReadOnlyList<ConnectedInstance>, IReadOnlyList<string>) List(ConfigState state)
        {
            var others = _last!;
            var wanted =
                application is null || environment is null ? environment : state.Spelled(application, environment);
            var visible = others
                .Instances.Concat(hub.Reads.All())
                .Where(one =>
                    IsOf(one.Status.View, application, wanted)
                    && state.Rights.MayReadSome(one.Status.View.Application, one.Status.View.Environment)
                )
                .ToList();
            var found =
                visible.Count > 0
                    ? hub.Connected(state, application, wanted)
                    : hub.Instances(asker, application, environment);
            var member = store.MemberName();
            var own = found.Select(one => ConnectedInstance.Of(one, member, state.Rights));
            var told = visible
                .GroupBy(static one => one.Status.View.With(Labels.Empty))
                .SelectMany(family => ByView(state, family))
                .SelectMany(same =>
                    MayRead(state, same.Key)
                        ? same
                        : same.Select(one => one.With(one.Status.WithoutContent(state.Rights)))
                );
            return (First(Merge(own.Concat(told)), page ?? Page.All, asker.Context), others.Silent);
        }
    }

    /// <summary>Asks the others whether instances that were lost here have only moved, or said goodbye.</summary>
    public async Task CheckLossesAsync()
    {
        if (hub.Absent.Lost() is [_, ..] lost)
        {
            hub.Absent.Correct(lost, await AskAsync());
        }
    }

    /// <summary>The instances that have vanished while a release was waiting for them.</summary>
    /// <param name="withRefused">False if the refused ones are counted as rejections already.</param>
    public async Task<int> CountLostAsync(long release, bool withRefused)
    {
        // An answer of a moment ago may still list such an instance as connected.
        await AskAsync();
        return WithAbsent(static (_, _) => true)
            .All.Select(static one => one.Status)
            .Where(one => one.Presence == Presence.Lost || (withRefused && one.Presence == Presence.Refused))
            .Where(one => one.DueRelease == release && one.AppliedRelease != release && one.RejectedRelease != release)
            .DistinctBy(static one => one.Instance.Id)
            .Count();
    }

    /// <summary>Connected and absent instances as of the last <see cref="OthersAsync()"/>. No rights apply.</summary>
    /// <param name="isSample">Of this member's instances, only a <see cref="RespondentSample"/>.</param>
    internal (List<ConnectedInstance> All, IReadOnlyList<string> Silent) WithAbsent(
        Func<ViewKey, IReadOnlyList<Import>, bool> isWanted,
        bool isSample = false
    )
    {
        var (others, member) = (_last!, store.MemberName());
        var subscriptions = isSample ? RespondentSample.Of(hub.Find(null, null)) : hub.Find(null, null);
        var reads = isSample ? [] : hub.Reads.All();
        var own = subscriptions
            .Where(one => isWanted(one.Key, one.Group.Published.View.Layers.FoundImports))
            .Select(one => ConnectedInstance.Of(one, member, null));
        var all = Merge(own.Concat(reads.Concat(others.Instances).Where(IsWanted))).ToList();

        // A goodbye and a refusal may not know the imports, and must not be left out for that.
        var absent = Absences.Among([.. hub.Absent.All(), .. others.Absent], all).Where(IsWanted).ToList();
        all.AddRange(absent);
        return (all, others.Silent);

        bool IsWanted(ConnectedInstance one) => isWanted(one.Status.View, one.Status.Imports);
    }

    /// <summary>The instances that are lost or refused, or have stopped, as of the last answers.</summary>
    internal List<ConnectedInstance> Gone(Func<ViewKey, bool> isWanted)
    {
        var known = WithAbsent((view, _) => isWanted(view)).All;
        var absent = hub.Absent.All().Concat(_last!.Absent).Where(one => isWanted(one.Status.View));
        return
        [
            .. known.Where(static one => one.Status.Presence != Presence.Connected),
            .. Absences.Stopped([.. absent], known),
        ];
    }

    /// <inheritdoc cref="Absences.StoppedEarly"/>
    internal IEnumerable<ConnectedInstance> StoppedEarly(IEnumerable<ConnectedInstance> known) =>
        Absences.StoppedEarly([.. hub.Absent.All(), .. _last!.Absent], [.. known]);

    /// <summary>
    /// The views of all instances. As for a list, they are collected only when the caller has its permit.
    /// </summary>
    public async Task<InstanceCensus> TakeCensusAsync()
    {
        // An instance that has just connected must count. Only the answers of a large fleet cost enough to be reused.
        var others = await OthersAsync(_last is { Instances.Count: > LargeFleet } ? IsFresh : TimeSpan.Zero);
        var isLarge = hub.ConnectionCount > LargeFleet;
        return new(isWanted => Counted(isWanted, isSample: false), others.Silent)
        {
            Sample = isLarge ? isWanted => Counted(isWanted, isSample: true) : null,
            Gone = isWanted =>
                from one in Gone(isWanted)
                // The view before an environment's first flag has no release.
                where one.Status.AppliedRelease > 0 || one.Status.AppliedVersion.Length > 0
                select one.Counted(one.Status.Instance.Id) with
                {
                    End = new(
                        one.Status.Presence is Presence.Lost or Presence.Refused,
                        one.Status.LastContactUnixMs,
                        Absences.WasBrief(one)
                    ),
                },
            StartedUnixMs = Math.Max(hub.StartedUnixMs, others.StartedUnixMs),
            WhenDelivered = revision => isLarge ? hub.WhenSentAsync(revision, TimeLimit) : Task.CompletedTask,
        };

        IEnumerable<CountedInstance> Counted(Func<ViewKey, bool> isWanted, bool isSample) =>
            Processes.Counted(
                WithAbsent((view, _) => isWanted(view), isSample)
                    .All.FindAll(static one => one.Status.Presence is Presence.Connected or Presence.Refused)
            );
    }

    /// <summary>
    /// The answers of the other members, asked now or a moment ago. If one of them is silent, callers get the last
    /// answers meanwhile.
    /// </summary>
    public Task<Others> OthersAsync() => OthersAsync(IsFresh);

    /// <summary>As <see cref="OthersAsync()"/>, without reusing a finished answer.</summary>
    internal Task<Others> NewestOthersAsync() => OthersAsync(TimeSpan.Zero);

    private Task<Others> OthersAsync(TimeSpan age)
    {
        lock (_lock)
        {
            if (_asked is null || (_asked.IsCompleted && time.GetElapsedTime(_askedAt) >= age))
            {
                _isLastRecent = time.GetElapsedTime(_askedAt) <= StaleMax;
                (_asked, _askedAt) = (AskAsync(), time.GetTimestamp());
            }

            return !_asked.IsCompleted && _isLastRecent && _last is { Silent.Count: > 0 } last
                ? Task.FromResult(last)
                : _asked;
        }
    }

    /// <summary>The fixed releases of the subscribers at all members, and the members that did not answer.</summary>
    public async Task<(IReadOnlyList<long> Releases, IReadOnlyList<string> Silent)> FixedReleasesAsync()
    {
        var others = await AskAsync();
        return ([.. hub.FixedReleases().Union(others.FixedReleases)], others.Silent);
    }

    private async Task<Others> AskAsync()
    {
        using var timeLimit = new CancellationTokenSource(TimeLimit);
        var told = await servers.AskAsync(timeLimit.Token);
        var mark = default(HashCode);
        var instances = new List<ConnectedInstance>();
        var releases = new List<long>();
        var absent = new List<ConnectedInstance>();
        var started = 0L;
        foreach (var (member, bytes) in told)
        {
            mark.Add(member);
            mark.AddBytes(bytes is { } known ? known.Span : default);
            var answer = ListInstancesResponse.Parser.ParseFrom(bytes.GetValueOrDefault().Span);
            instances.AddRange(
                answer.Entries.Select(one => Messages.Instance(one, answer.Usages.ElementAtOrDefault(one.Usage - 1)))
            );
            releases.AddRange(answer.FixedReleases);
            started = Math.Max(started, answer.StartedUnixMs);
            absent.AddRange(answer.Absent.Concat(answer.Unmissed).Select(static one => Messages.Instance(one)));
        }

        return _last = new(
            instances,
            [.. told.Where(static one => one.Told is null).Select(static one => one.Member)],
            mark.ToHashCode()
        )
        {
            FixedReleases = releases,
            Absent = absent,
            StartedUnixMs = started,
        };
    }

    /// <summary>The polls of an instance may have reached several members. The last one counts.</summary>
    private static IEnumerable<ConnectedInstance> Merge(IEnumerable<ConnectedInstance> all)
    {
        var polls = new Dictionary<SubscriberKey, ConnectedInstance>();
        foreach (var one in all)
        {
            var status = one.Status;
            if (status.PolledUntilUnixMs == 0)
            {
                yield return one;
                continue;
            }

            var key = one.Key;
            if (polls.TryAdd(key, one))
            {
                continue;
            }

            // A client of another system may poll for several documents of one view.
            var other = polls[key];
            var last = other.Status.PolledUntilUnixMs < status.PolledUntilUnixMs ? one : other;
            polls[key] = last.With(last.Status with { Parts = status.Parts.Union(other.Status.Parts) });
        }

        foreach (var one in polls.Values)
        {
            yield return one;
        }
    }

    /// <summary>
    /// The instances that a page needs, in order. Only these are kept and counted, because one client can connect more
    /// instances than another one has room for.
    /// </summary>
    /// <exception cref="StoreException">There is no room for them.</exception>
    private static List<ConnectedInstance> First(IEnumerable<ConnectedInstance> all, Page page, RequestContext? request)
    {
        var kept = new PriorityQueue<ConnectedInstance, string>(LastFirst);
        var bytes = 0L;
        foreach (var one in all.Where(one => string.CompareOrdinal(one.Place, page.After) > 0))
        {
            // Once the page is full, an instance after it costs one comparison.
            if (kept.Count < page.Needed)
            {
                kept.Enqueue(one, one.Place);
            }
            else
            {
                bytes -= kept.EnqueueDequeue(one, one.Place).AnswerBytes;
            }

            bytes += one.AnswerBytes;
            request?.Retain(bytes);
        }

        return
        [
            .. kept
                .UnorderedItems.Select(static one => one.Element)
                .OrderBy(static one => one.Place, StringComparer.Ordinal),
        ];
    }

    private static bool IsOf(ViewKey view, string? application, string? environment) =>
        (application is null || view.Application == application)
        && (
            environment is null
            || view.Environment == environment
            || view.Environment == EnvironmentNames.Twin(environment)
        );

    /// <summary>Instances may have their own labels, but only labels that overlays ask for make a difference.</summary>
    private static IEnumerable<IGrouping<ViewKey, ConnectedInstance>> ByView(
        ConfigState state,
        IGrouping<ViewKey, ConnectedInstance> family
    )
    {
        var plain = new ViewSelection(state, new(family.Key));
        return family.GroupBy(one => plain.KeyFor(new(family.Key.With(one.Labels), one.Status.Instance)));
    }

    private static bool MayRead(ConfigState state, ViewKey view) =>
        ViewLayers.Of(state, view).Access.IsGrantedTo(state.Rights);
}
