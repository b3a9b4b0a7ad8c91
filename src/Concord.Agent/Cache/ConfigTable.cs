using Concord.Protocol.V1;

namespace Concord.Agent.Cache;

/// <summary>The views of one configuration stream, built from its messages. Not thread-safe.</summary>
/// <param name="order">Shared by all streams that save their views in one store.</param>
internal sealed class ConfigTable(ViewOrder? order = null) : IDisposable
{
    /// <summary>
    /// The servers accept 64 subscriptions on a stream, and a process need not end those that they refuse. Further
    /// subscriptions are still passed on, but their views are not stored.
    /// </summary>
    internal const int SubscriptionsMax = 128;

    /// <summary>
    /// An answer names only the number of its subscription. If the number has been used for another view, the answer
    /// may still belong to that one. So its content is not stored, because other processes would get it.
    /// </summary>
    private readonly Dictionary<int, (ViewId Id, long Bytes, bool IsReused)> _views = [];
    private readonly Dictionary<int, EffectiveConfiguration> _contents = [];

    private readonly Dictionary<int, ViewOrder.Follower> _followers = [];

    /// <summary>The memory of each content.</summary>
    private readonly Dictionary<int, long> _bytes = [];

    /// <summary>The era of the answer store in which each view was stored.</summary>
    private readonly Dictionary<int, int> _eras = [];

    /// <summary>
    /// The subscriptions whose last answer was a refusal. They stay while there is room, because the process may have
    /// sent the same number again before the refusal came.
    /// </summary>
    private readonly HashSet<int> _refused = [];

    /// <summary>The highest numbers that have been used on this stream.</summary>
    private readonly SortedSet<int> _used = [];

    /// <summary>All numbers up to this one count as used too. Clients take higher ones.</summary>
    private long _usedUpTo = long.MinValue;

    /// <summary>An estimate of the memory of all views.</summary>
    public long Bytes => _bytes.Values.Sum() + _views.Values.Sum(static view => view.Bytes);

    public static long BytesOf(EffectiveConfiguration content) =>
        ParsedSize.Of(content, content.Settings.Count + content.Problems.Count);

    /// <summary>Notes a request of the process.</summary>
    public void Asked(WatchConfigRequest request)
    {
        switch (request.RequestCase)
        {
            case WatchConfigRequest.RequestOneofCase.Subscribe:
                var (number, view) = (request.Subscribe.Subscription, request.Subscribe.View ?? new ViewId());
                if (_views.TryGetValue(number, out var before) && before.Id.Equals(view))
                {
                    // Answers to the earlier request may still come, so the subscription keeps its place in the order.
                    RemoveAnswer(number);
                    break;
                }

                var isReused = !TryUse(number);
                Remove(number);
                if (_views.Count >= SubscriptionsMax && _refused.Count > 0)
                {
                    Remove(_refused.First());
                }

                if (_views.Count < SubscriptionsMax)
                {
                    _views[number] = (view, ParsedSize.OfRequest(view), isReused);
                    if (order is not null)
                    {
                        _followers[number] = order.Follow(view);
                    }
                }

                break;
            case WatchConfigRequest.RequestOneofCase.Unsubscribe:
                Remove(request.Unsubscribe.Subscription);
                break;
            default:
                break;
        }
    }

    /// <summary>
    /// Notes the view from which a subscription continues. The server does not send it again, and the stored copy may
    /// be deleted.
    /// </summary>
    public void Continues(int subscription, EffectiveConfiguration content, int era)
    {
        if (_views.ContainsKey(subscription))
        {
            Set(subscription, content, era);
        }
    }

    /// <summary>Notes a refusal of the server.</summary>
    /// <returns>The refused view, or null if the subscription is unknown.</returns>
    public ViewId? Refused(int subscription)
    {
        if (!_views.TryGetValue(subscription, out var view))
        {
            return null;
        }

        _refused.Add(subscription);
        _contents.Remove(subscription);
        _bytes.Remove(subscription);
        return view.Id;
    }

    /// <summary>The view that a difference applies to, if the table lacks its content. Otherwise null.</summary>
    public ViewId? MissingFor(WatchConfigResponse response) =>
        response.Delta is not null && !_contents.ContainsKey(response.Subscription)
            ? _views.GetValueOrDefault(response.Subscription).Id
            : null;

    /// <summary>Notes an answer of the server.</summary>
    /// <param name="known">Finds the stored view, in case a difference applies to a view of an earlier stream.</param>
    /// <param name="era">The era of the answer store. If the stored view was deleted, a heartbeat makes it count as
    /// changed.</param>
    /// <returns>The view and its content, if that has changed and may be saved.</returns>
    public (ViewId View, EffectiveConfiguration Content)? Answered(
        WatchConfigResponse response,
        Func<ViewId, EffectiveConfiguration?> known,
        int era = 0
    )
    {
        if (!_views.TryGetValue(response.Subscription, out var view))
        {
            return null;
        }

        _refused.Remove(response.Subscription);
        if (view.IsReused)
        {
            return null;
        }

        var content = response.EventCase switch
        {
            WatchConfigResponse.EventOneofCase.Full => response.Full,
            WatchConfigResponse.EventOneofCase.Delta => Changed(
                response.Delta,
                _contents.GetValueOrDefault(response.Subscription) ?? known(view.Id)
            ),
            WatchConfigResponse.EventOneofCase.Heartbeat when _eras.GetValueOrDefault(response.Subscription) != era =>
                _contents.GetValueOrDefault(response.Subscription),
            _ => null,
        };
        if (content is null)
        {
            return null;
        }

        Set(response.Subscription, content, era);

        // The saved view serves all processes of the host, not only the canaries of a rollout.
        return content.Staged ? null : (view.Id, content);
    }

    /// <inheritdoc cref="ViewOrder.Follower.TrySave"/>
    public bool TrySave(int subscription, long revision) =>
        _followers.GetValueOrDefault(subscription)?.TrySave(revision) ?? true;

    public void Dispose() => _views.Keys.ToList().ForEach(Remove);

    /// <summary>False if the number counts as used already.</summary>
    private bool TryUse(int subscription)
    {
        var isNew = subscription > _usedUpTo && _used.Add(subscription);
        if (_used.Count > SubscriptionsMax)
        {
            _usedUpTo = _used.Min;
            _used.Remove(_used.Min);
        }

        return isNew;
    }

    private void Set(int subscription, EffectiveConfiguration content, int era) =>
        (_contents[subscription], _bytes[subscription], _eras[subscription]) = (content, BytesOf(content), era);

    private void Remove(int subscription)
    {
        _views.Remove(subscription);
        _followers.Remove(subscription, out var follower);
        follower?.Dispose();
        RemoveAnswer(subscription);
    }

    private void RemoveAnswer(int subscription)
    {
        _contents.Remove(subscription);
        _bytes.Remove(subscription);
        _eras.Remove(subscription);
        _refused.Remove(subscription);
    }

    /// <summary>
    /// Null: the difference applies to a version that the agent does not have. It waits for the next whole view.
    /// </summary>
    private static EffectiveConfiguration? Changed(
        WatchConfigResponse.Types.Delta delta,
        EffectiveConfiguration? before
    ) => before?.Version == delta.FromVersion ? Apply(before, delta) : null;

    /// <summary>Each stream does this for each release, so sorting all keys would take too long.</summary>
    private static EffectiveConfiguration Apply(EffectiveConfiguration before, WatchConfigResponse.Types.Delta delta)
    {
        var changed = new Queue<Setting>(delta.Set.OrderBy(static one => one.Key, StringComparer.Ordinal));
        HashSet<string> outdated = [.. delta.Removed, .. delta.Set.Select(static one => one.Key)];
        var settings = new List<Setting>(before.Settings.Count + changed.Count);
        foreach (var kept in before.Settings.Where(one => !outdated.Contains(one.Key)))
        {
            while (changed.TryPeek(out var next) && string.CompareOrdinal(next.Key, kept.Key) < 0)
            {
                settings.Add(changed.Dequeue());
            }

            settings.Add(kept);
        }

        settings.AddRange(changed);
        return new()
        {
            Settings = { settings },
            Release = delta.Release,
            Revision = delta.Revision,
            Version = delta.Version,
            Staged = delta.Staged,
            Retry = delta.Retry,
            Problems = { delta.Problems },
        };
    }
}
