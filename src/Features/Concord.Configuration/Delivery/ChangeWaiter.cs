using Concord.Configuration.Resolution;
using Concord.Documents.Model;

namespace Concord.Configuration.Delivery;

/// <summary>The connection of a long poll. It closes with the first view that its client does not have.</summary>
internal sealed class ChangeWaiter(string knownVersion) : WatchConnection
{
    /// <summary>Null if the hub has closed the connection.</summary>
    public ResolvedView? Changed { get; private set; }

    protected override ValueTask WriteAsync(int subscription, WatchEvent next)
    {
        var view = next switch
        {
            WatchEvent.Full full => full.View,
            WatchEvent.Delta delta => delta.View,
            WatchEvent.Refusal refusal => throw new ConfigException(refusal.Error),
            _ => null,
        };
        if (view is not null && view.Version != knownVersion)
        {
            Changed = view;
            Close();
        }

        return default;
    }
}
