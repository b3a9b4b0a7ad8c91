using Concord.Configuration.Delivery;
using Concord.Configuration.Model;
using Concord.Configuration.Releases;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Use = Concord.Protocol.V1.FindUsesResponse.Types.Use;

namespace Concord.Configuration.Overview;

/// <summary>Finds the environments that get settings of an application, and those that set them again.</summary>
internal sealed class KeyUses(ConfigState state, FindUsesRequest request)
{
    private const int KeysShown = 10;

    private readonly string _provider = ConfigNames.Application(request.Application, "application");
    private readonly Dictionary<ConfigPath, List<string>> _provided = [];
    private bool _isRestricted;

    public FindUsesResponse Read(ConfigStore store, FleetInstances instances)
    {
        var environment = Reach.Of(state, "", request.Environment).Environment;
        RequestText.CheckLength(request.Key, ConfigLimits.KeyCharacters, "key");
        state.Rights.RequireSome(_provider, null);
        Existence.RequireApplication(state, _provider, "application");

        // Without a key, the application's own environments are no answer.
        var users = state
            .MayBeImporting(_provider)
            .Select(static list => list.Application)
            .Concat(request.Key.Length > 0 ? [_provider] : [])
            .Distinct()
            .Order(StringComparer.Ordinal)
            .ToLookup(name => state.Rights.MayReadSome(name, null));
        _isRestricted =
            users.Contains(false) && state.Importing(_provider).Any(list => !state.Rights.MayRead(list.Path));
        var page = new Page(OverviewFields.Limit(request.Limit, 100, 500), request.After);
        var (names, next) = page.Of(users[true], static name => name);
        var fleet = new FleetSnapshot(state, instances, names.ToHashSet().Contains);
        var uses =
            from application in names
            from name in AffectedScopes
                .Environments(state, application)
                .Union(
                    fleet.In(application, "", withImporters: false).Select(static one => one.Status.View.Environment)
                )
                .Select(one => state.Spelled(application, one))
                .Distinct()
            where environment is "" or ConfigNames.DefaultEnvironment || Reach.AreSame(name, environment)
            select UseIn(new(application, name), fleet);
        var response = new FindUsesResponse { Next = next, Silent = { fleet.Silent } };
        response.Uses.AddRange(store.Retain(uses.OfType<Use>(), static one => 256 + (2L * one.CalculateSize())));

        response.Restricted = _isRestricted;
        return response;
    }

    private Use? UseIn(Scope scope, FleetSnapshot fleet)
    {
        var (application, environment) = scope;
        var heads = state
            .Heads(application, environment)
            .Union(state.Heads(application, ConfigNames.DefaultEnvironment))
            .Where(head => head is { Removed: false, Path.IsImports: false } && state.Rights.MayRead(head.Path))
            .ToList();
        var names = heads.Select(static head => head.Path.Name).Prepend(ConfigNames.DefaultName).Distinct();
        var key = new ViewKey(application, environment, [.. names], Labels.Empty);
        var view = ViewLayers.Of(state, key);
        var layers = view.Layers.Select(static layer => layer.Head).ToList();
        var providing = layers.FindAll(head => head.Path.Application == _provider && KeysOf(head).Count > 0);
        if (application == _provider && providing.FindAll(IsDefault) is [_, ..] defaults)
        {
            providing = defaults;
        }

        if (providing.Count == 0)
        {
            return null;
        }

        if (!state.Rights.MayReadSome(application, environment) || !view.Access.IsGrantedTo(state.Rights))
        {
            _isRestricted |= providing.Exists(head => state.Rights.MayRead(head.Path));
            return null;
        }

        var provided = providing.SelectMany(KeysOf).ToHashSet(KeyText.Identity);
        var higher = layers[(layers.LastIndexOf(providing[^1]) + 1)..];
        var overridden = higher.SelectMany(KeysOf).Where(provided.Contains).Distinct(KeyText.Identity).ToList();
        var use = new Use
        {
            Application = application,
            Environment = environment,
            OverriddenKeys = { overridden.Take(KeysShown) },
            Overridden = overridden.Count,
            Overlays =
            {
                heads
                    .Where(head => !head.Path.Audience.IsEmpty && KeysOf(head).Exists(provided.Contains))
                    .Select(static head => head.Path.Audience.Text)
                    .Distinct(),
            },
            Instances = fleet.Count(fleet.In(application, environment, withImporters: false)).Total,
        };
        if (request.Key.Length > 0)
        {
            use.Source = Messages.Id(layers.FindLast(head => KeysOf(head).Count > 0)!.Path);
            if (provided.FirstOrDefault(IsAskedKey) is { } single)
            {
                use.Value = OverviewFields.Cut(ResolvedView.Of(state, key).Settings.Find(single)?.Value ?? "");
            }
        }

        return use;

        static bool IsDefault(PublishedHead head) => head.Path.Environment == ConfigNames.DefaultEnvironment;
    }

    private bool IsAskedKey(string key) =>
        KeyText.Identity.Equals(key, request.Key) || KeyText.Identity.Equals(key, KeyText.Normalise(request.Key));

    /// <summary>The keys of a layer that the request is about. Each importer has the same shared layers.</summary>
    private List<string> KeysOf(PublishedHead head)
    {
        if (_provided.TryGetValue(head.Path, out var keys))
        {
            return keys;
        }

        var (written, normal) = (request.Key, KeyText.Normalise(request.Key));
        keys =
        [
            .. FlatSettings
                .Of(state.Tree(head))
                .Select(static setting => setting.Key)
                .Where(key =>
                    written.Length == 0 || KeyText.IsAtOrBelow(key, written) || KeyText.IsAtOrBelow(key, normal)
                ),
        ];
        return head.Path.Application == _provider ? _provided[head.Path] = keys : keys;
    }
}
