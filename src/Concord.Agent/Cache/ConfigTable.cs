using Concord.Protocol.V1;

namespace Concord.Agent.Cache;

/// <summary>The views of one configuration stream, built from its messages. Not thread-safe.</summary>
internal sealed class ConfigTable
{
    private readonly Dictionary<int, ViewId> _views = [];
    private readonly Dictionary<int, EffectiveConfiguration> _contents = [];

    /// <summary>The era of the answer store in which each view was stored.</summary>
    private readonly Dictionary<int, int> _eras = [];

    public ViewId? ViewOf(int subscription) => _views.GetValueOrDefault(subscription);

    /// <summary>Notes a request of the process.</summary>
    public void Asked(WatchConfigRequest request)
    {
        switch (request.RequestCase)
        {
            case WatchConfigRequest.RequestOneofCase.Subscribe:
                _views[request.Subscribe.Subscription] = request.Subscribe.View ?? new ViewId();
                _contents.Remove(request.Subscribe.Subscription);
                break;
            case WatchConfigRequest.RequestOneofCase.Unsubscribe:
                _views.Remove(request.Unsubscribe.Subscription);
                _contents.Remove(request.Unsubscribe.Subscription);
                _eras.Remove(request.Unsubscribe.Subscription);
                break;
            default:
                break;
        }
    }

    /// <summary>
    /// Notes the view from which a subscription continues. The server does not send it again, and the stored copy may
    /// be deleted.
    /// </summary>
    public void Continues(int subscription, EffectiveConfiguration content, int era) =>
        (_contents[subscription], _eras[subscription]) = (content, era);

    /// <summary>Notes an answer of the server.</summary>
    /// <param name="known">Finds the stored view, in case a difference applies to a view of an earlier stream.</param>
    /// <param name="era">The era of the answer store. If the stored view was deleted, a heartbeat makes it count as
    /// changed.</param>
    /// <returns>The view and its content, if that has changed.</returns>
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

        var content = response.EventCase switch
        {
            WatchConfigResponse.EventOneofCase.Full => response.Full,
            WatchConfigResponse.EventOneofCase.Delta => Changed(
                response.Delta,
                _contents.GetValueOrDefault(response.Subscription) ?? known(view)
            ),
            WatchConfigResponse.EventOneofCase.Heartbeat when _eras.GetValueOrDefault(response.Subscription) != era =>
                _contents.GetValueOrDefault(response.Subscription),
            _ => null,
        };
        if (content is null)
        {
            return null;
        }

        (_contents[response.Subscription], _eras[response.Subscription]) = (content, era);
        return (view, content);
    }

    /// <summary>
    /// Null: the difference applies to a version that the agent does not have. It waits for the next whole view.
    /// </summary>
    private static EffectiveConfiguration? Changed(
        WatchConfigResponse.Types.Delta delta,
        EffectiveConfiguration? before
    ) => before?.Version == delta.FromVersion ? Apply(before, delta) : null;

    private static EffectiveConfiguration Apply(EffectiveConfiguration before, WatchConfigResponse.Types.Delta delta)
    {
        var settings = new SortedDictionary<string, Setting>(
            before.Settings.ToDictionary(static one => one.Key),
            StringComparer.Ordinal
        );
        foreach (var key in delta.Removed)
        {
            settings.Remove(key);
        }

        foreach (var one in delta.Set)
        {
            settings[one.Key] = one;
        }

        return new()
        {
            Settings = { settings.Values },
            Release = delta.Release,
            Revision = delta.Revision,
            Version = delta.Version,
            Problems = { delta.Problems },
        };
    }
}
