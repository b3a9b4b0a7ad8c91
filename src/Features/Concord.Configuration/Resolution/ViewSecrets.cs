using Concord.Configuration.Encryption;
using Concord.Configuration.Model;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Resolution;

/// <summary>The secrets that the effective settings of a view use. Overridden ones do not count.</summary>
internal sealed class ViewSecrets
{
    private readonly ResolvedView _view;
    private readonly Dictionary<string, ConfigPath> _sources;

    private ViewSecrets(ResolvedView view, Dictionary<string, ConfigPath> sources) =>
        (_view, _sources) = (view, sources);

    public IEnumerable<ConfigPath> Sources => _sources.Values.Distinct();

    /// <summary>Null if there are none.</summary>
    public static ViewSecrets? Of(ResolvedView view)
    {
        var sources = new Dictionary<string, ConfigPath>();
        foreach (var (_, _, raw) in view.Settings.Masked)
        {
            foreach (var mask in SecretMask.AllIn(raw.Text))
            {
                sources[mask] = view.Layers.Layers[raw.Layer].Head.Path;
            }
        }

        return sources.Count == 0 ? null : new(view, sources);
    }

    /// <summary>False if the applications have no secrets in any release. It resolves nothing.</summary>
    public static bool MayBeIn(ConfigState state, IEnumerable<Scope> scopes) =>
        scopes
            .Select(static scope => scope.Application)
            .Distinct()
            .Any(name => ConfigState.Read(state.Store, new(SecretRecords.Values(name)) { Limit = 1 }).Items.Count > 0);

    public ViewSecrets Only(Func<ConfigPath, bool> isWanted) =>
        new(_view, _sources.Where(one => isWanted(one.Value)).ToDictionary());

    /// <exception cref="ConfigException">The view would be too large with its secrets.</exception>
    public void RequireFit(ConfigState state) => Find(state);

    /// <summary>The values by their masks.</summary>
    public Dictionary<string, string> Open(ConfigState state)
    {
        using var values = new SecretValues(state);
        return Find(state)
            .ToDictionary(
                static one => one.Key,
                one => values.Open(one.Value ?? throw SecretValues.Lost(_sources[one.Key], one.Key))
            );
    }

    private Dictionary<string, KeyVersion?> Find(ConfigState state)
    {
        var stored = _sources.ToDictionary(
            static one => one.Key,
            one => state.Store.Get(SecretRecords.Value(one.Value, one.Key))
        );
        var growth = _view.Settings.Masked.Sum(one => SecretMask.AllIn(one.Value).Sum(Growth));
        if (_view.Settings.Size.TextBytes + growth > ConfigLimits.ViewBytes)
        {
            throw new ConfigException(
                new(
                    ConfigErrorCode.TooLarge,
                    $"With its secrets, a view has more than {ConfigLimits.ViewBytes} bytes.",
                    "view",
                    "Use fewer or smaller secrets, or fewer references to them."
                )
            );
        }

        return stored;

        long Growth(string mask) =>
            stored.GetValueOrDefault(mask) is { } value ? SecretRecords.PlainBytesOf(value) - mask.Length : 0;
    }
}
