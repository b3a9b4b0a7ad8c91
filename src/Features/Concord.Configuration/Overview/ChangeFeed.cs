using System.Globalization;
using Concord.Configuration.Approvals;
using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Rollouts;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Overview;

/// <summary>
/// One page of the feed. It stores nothing, and merges three lists by the revision of their last write: releases,
/// rollouts that have reached everybody, and reviews that have not become a release.
/// </summary>
internal sealed class ChangeFeed(
    ConfigState state,
    FleetInstances instances,
    ReleaseDigests digests,
    ListChangesRequest request,
    Actor actor,
    DateTimeOffset now
)
{
    /// <summary>Reading a record costs about as much as comparing this many characters.</summary>
    private const int RecordCost = 100;

    /// <summary>A page ends after 25,000 records or their equivalent, so that a filter cannot hold a permit.</summary>
    private const long CostMax = 25_000 * RecordCost;

    /// <summary>Putting the flags of a document into words merges two views.</summary>
    private const int FlagDocumentsMax = 3;

    private readonly Reach _reach = Reach.Of(state, request.Application, request.Environment);
    private readonly Func<string, bool> _isAuthor = OverviewFields.Words(request.Author, "author");
    private readonly Func<string, bool> _isMessage = OverviewFields.Words(request.Text, "text");
    private readonly Func<string, bool>? _isKey =
        request.Key.Length == 0 ? null : WithDots(OverviewFields.Words(request.Key, "key"));
    private readonly List<(ChangeEntry Entry, List<ConfigPath> Paths)> _delivered = [];
    private long _cost;
    private bool _isPastSince;

    public ListChangesResponse Read()
    {
        var (limit, page) = (OverviewFields.Limit(request.Limit, 50, 200), new ListChangesResponse());
        var (release, before) = Cursor();
        var others = new PriorityQueue<Func<ChangeEntry?>, long>([
            .. Written(RolloutKeys.AllRecords, before, Completion),
            .. Written(ApprovalRecords.Reviews, before, Review),
        ]);
        while (!_isPastSince)
        {
            var ofRelease = release > 0 ? state.RevisionOf(release) ?? long.MaxValue : 0;
            var revision = Math.Max(ofRelease, others.TryPeek(out _, out var negated) ? -negated : 0);
            if (revision == 0)
            {
                break;
            }

            // A page does not end within a revision, because the cursor could not tell its entries apart.
            if (revision != before && (page.Entries.Count >= limit || _cost >= CostMax))
            {
                page.Next = FormattableString.Invariant($"{release}.{before}");
                break;
            }

            state.Checkpoint();
            (before, _cost) = (Math.Min(before, revision), _cost + RecordCost);
            if ((revision == ofRelease ? Release(release--, null) : others.Dequeue()()) is { } entry)
            {
                page.Entries.Add(entry);
            }
        }

        CountInstances(page);
        return page;
    }

    private static Func<string, bool> WithDots(Func<string, bool> matches) =>
        key => matches(key) || matches(key.Replace(':', '.'));

    private (long Release, long Before) Cursor() =>
        request.After.Length == 0 ? (state.LastRelease().Number, long.MaxValue)
        : request.After.Split('.') is [var first, var second]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var release)
        && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var before)
            ? (Math.Min(release, state.LastRelease().Number), before)
        : throw Refusal.Invalid("This is not the end of a page.", "after", "Send the 'next' of the previous page.");

    private IEnumerable<(Func<ChangeEntry?>, long)> Written(
        KeyRange range,
        long before,
        Func<long, ChangeEntry?> read
    ) =>
        from item in state.Items(range)
        where item.ModRevision < before
        let number = ConfigKeys.NumberOf(item)
        select ((Func<ChangeEntry?>)(() => read(number)), -item.ModRevision);

    private bool IsWanted(long timeUnixMs, string message) =>
        timeUnixMs >= request.SinceUnixMs
        && (request.UntilUnixMs == 0 || timeUnixMs < request.UntilUnixMs)
        && _isMessage(message);

    /// <summary>An abort makes a release, and so does a completion after other releases have passed.</summary>
    private ChangeEntry? Completion(long number) =>
        state.Rollout(number) is { State: RolloutState.Completed, CompletedBy: 0 } rollout
            ? Release(number, rollout)
            : null;

    /// <param name="completed">The entry is about the end of this rollout.</param>
    private ChangeEntry? Release(long number, Rollout? completed)
    {
        if (state.Release(number) is not var (record, _))
        {
            return null;
        }

        var time = completed?.EndedUnixMs ?? record.TimeUnixMs;
        _isPastSince = time < request.SinceUnixMs;
        _cost += record.Items.Count * RecordCost / 10;
        if (!IsWanted(time, record.Message))
        {
            return null;
        }

        var items = record
            .Items.Select(static item => (Item: item, Path: item.ConfigPath))
            .Where(one => _reach.Includes(one.Path) && state.Rights.MayRead(one.Path))
            .ToList();
        var (writers, approvers) = Authorship.Of(state, record, items.Select(static one => one.Item));
        if (!writers.Concat(approvers).Append(record.Author).Any(_isAuthor))
        {
            return null;
        }

        var changes = items
            .SelectMany(one => digests.Of(state, number, one.Item, _isKey, characters => _cost += characters))
            .Take(ReleaseDigests.ChangesMax + 1)
            .ToList();
        if (items.Count == 0 || (_isKey is not null && changes.Count == 0))
        {
            return null;
        }

        var (paths, rollout) = (items.ConvertAll(static one => one.Path), completed ?? state.Rollout(number));
        var entry = rollout is null ? Plain(record, paths) : ChangeEntries.Of(rollout);
        if (completed is null && rollout is { State: RolloutState.Completed })
        {
            (entry.State, entry.Detail) = ("started", "");
        }
        else if (rollout is null or { State: RolloutState.Completed })
        {
            _delivered.Add((entry, paths));
        }

        (entry.TimeUnixMs, entry.MoreChanges) = (time, changes.Count > ReleaseDigests.ChangesMax);
        entry.WrittenBy.AddRange(writers);
        entry.ApprovedBy.AddRange(approvers);
        entry.Changes.AddRange(changes.Take(ReleaseDigests.ChangesMax));
        entry.Flags.AddRange(
            items
                .Where(static one => one.Path.Name == FlagDocuments.Name)
                .Take(FlagDocumentsMax)
                .Select(one => digests.FlagsOf(state, number, one.Item, characters => _cost += characters))
                .Where(digest => digest.Access.All(access => access.IsGrantedTo(state.Rights)))
                .SelectMany(static digest => digest.Texts)
                .Where(flag => entry.Changes.Any(flag.Covers))
        );
        entry.Rejections.AddRange(
            from finding in state.Outcome(number)?.Rejections ?? []
            let shown = ConfigRollouts.Visible(state.Rights, finding)
            select new InstanceFinding { Instance = shown.Instance, Reason = OverviewFields.Cut(shown.Reason) }
        );
        return entry.In(paths);
    }

    private static ChangeEntry Plain(ReleaseRecord record, List<ConfigPath> paths) =>
        new()
        {
            Kind =
                record.IsUndo ? "rollback"
                : paths.TrueForAll(static path => path.Name == FlagDocuments.Name) ? "flag"
                : "release",
            Number = record.Number,
            Author = record.Author,
            Message = OverviewFields.Cut(record.Message),
            IsEmergency = record.Clearance?.Emergency is { Length: > 0 },
            Detail = OverviewFields.Cut(
                record.Clearance switch
                {
                    { Emergency: { Length: > 0 } reason } => reason,
                    { ApprovedBy: [_, ..] names } => $"Approved by {string.Join(", ", names)}.",
                    _ => "",
                }
            ),
        };

    private ChangeEntry? Review(long number) =>
        _isKey is null
        && ApprovalRecords.Review(state, number) is { Release: null, Timeline: [.., var last] } review
        && IsWanted(last.Time.ToUnixTimeMilliseconds(), review.Message)
        && (_isAuthor(last.Actor.Author) || _isAuthor(review.Timeline[0].Actor.Author))
        && ChangeEntries.Visible(state, review, _reach, actor, now) is { } view
            ? ChangeEntries.Of(view, last)
            : null;

    private void CountInstances(ListChangesResponse page)
    {
        var changed = _delivered
            .SelectMany(static one => one.Paths)
            .Select(static path => path.Application)
            .ToHashSet();
        var fleet = new FleetSnapshot(state, instances, changed.Contains);
        page.Silent.AddRange(fleet.Silent);
        foreach (var (entry, paths) in _delivered)
        {
            entry.Instances = fleet.Count(fleet.Of(entry.Number, paths));
        }
    }
}
