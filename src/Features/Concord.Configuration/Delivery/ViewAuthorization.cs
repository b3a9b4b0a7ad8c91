using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>
/// Checks whether a subscriber may still see its view. It is called before anything is sent, but it checks again only
/// if the rights or the view have changed. Only the writer of the connection uses it, after the hub has accepted the
/// subscription.
/// </summary>
public sealed class ViewAuthorization(ConfigStore store)
{
    /// <summary>It stands for the checked rights, which must not stay in memory for a slow client.</summary>
    private RightsVersion? _rights;

    /// <summary>It stands for the view, which must not stay in memory for a slow client.</summary>
    private object? _view;

    public string User => store.User;

    public string Address => store.Context?.Address ?? "";

    /// <inheritdoc cref="ConfigStore.NoteShown"/>
    public void NoteShown(ResolvedView view) => store.NoteShown(view.Key.Scope, view.Release, view.Access.Shown);

    /// <summary>For a view that the subscriber does not follow. Any thread may call it.</summary>
    /// <exception cref="ConfigException">The subscriber's credentials are no longer valid.</exception>
    public bool MayRead(ResolvedView view) => view.Access.IsGrantedTo(store.Rights(store.View()));

    /// <summary>The reason if the subscriber may not see the view; otherwise null.</summary>
    public ConfigError? Refusal(ResolvedView view)
    {
        var state = store.View();
        var rights = RightsVersion.Of(state);
        if (rights == _rights && ReferenceEquals(_view, view.Token))
        {
            return null;
        }

        try
        {
            view.Access.Require(store.Rights(state));
        }
        catch (ConfigException refusal)
        {
            return refusal.Error;
        }

        (_rights, _view) = (rights, view.Token);
        return null;
    }
}
