using System.Runtime.CompilerServices;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;
using Microsoft.Extensions.Caching.Memory;

namespace Concord.Configuration.FeatureFlags;

/// <summary>The feature flags of a view. Each is parsed at its first use, and lives as long as the view.</summary>
public sealed class FlagSet
{
    private static readonly ConditionalWeakTable<ResolvedView, FlagSet> Parsed = [];

    private readonly SortedDictionary<string, Lazy<Flag>> _flags = new(KeyText.Identity);
    private readonly List<string> _ignored = [];

    private FlagSet() { }

    private FlagSet(ResolvedView view)
    {
        Release = view.Release;
        var (tree, names, parameters) = (view.Tree, NamesIn(view), new MemoryCache(new MemoryCacheOptions()));
        var own = view.Settings.Where(one => IsOwn(view, one));
        foreach (var entry in own.GroupBy(static one => FlagDocuments.EntryOf(one.Key), KeyText.Identity))
        {
            if (names.TryGetValue(entry.Key, out var name) && tree.At(name) is { } node)
            {
                var source = view.Layers.Layers[entry.Max(static one => one.Raw.Layer)].Head.Path;
                _flags.Add(name, new(() => new Flag(name, node.Copy(node.Name, Resolved), source, parameters)));
            }
            else
            {
                _ignored.Add(entry.Key);
            }
        }

        HasSecrets = view.Settings.Any(one =>
            SecretMask.IsIn(one.Value) && _flags.ContainsKey(FlagDocuments.EntryOf(one.Key))
        );

        ConfigValue Resolved(string key, ConfigValue raw) =>
            raw with
            {
                Text = view.Settings.Find(key)?.Value ?? raw.Text,
            };
    }

    public static FlagSet Empty { get; } = new();

    public long Release { get; }

    /// <inheritdoc cref="Flag.HasSecrets"/>
    public bool HasSecrets { get; }

    /// <summary>In the order of their names.</summary>
    public IEnumerable<Flag> All => _flags.Values.Select(static one => one.Value);

    /// <summary>The entries of the configuration that are not flags.</summary>
    public IReadOnlyList<string> Ignored => _ignored;

    public static FlagSet Of(ResolvedView view) => Parsed.GetValue(view, static one => new(one));

    public static ConfigPath PathOf(ConfigPath any) =>
        new(any.Application, any.Environment, FlagDocuments.Name, any.Selector);

    /// <summary>The view of a reader whose labels are the selector of the path.</summary>
    public static ViewKey KeyOf(ConfigPath path) =>
        new(path.Application, path.Environment, [FlagDocuments.Name], path.Selector);

    public Flag? Find(string name) => _flags.GetValueOrDefault(name)?.Value;

    public Flag Require(string name) =>
        Find(name)
        ?? throw Refusal.Of(
            ConfigErrorCode.UnknownKey,
            $"There is no flag '{ConfigNames.Shorten(name)}'."
                + (NearestName.Of(name, _flags.Keys) is { } nearest ? $" Did you mean '{nearest}'?" : ""),
            "'concord flag list APP/ENV' shows the flags.",
            "flag"
        );

    /// <summary>The settings of a view that belong to no flag.</summary>
    internal static IEnumerable<ResolvedSetting> OtherSettings(ResolvedView view)
    {
        if (!view.Layers.Layers.Any(static layer => layer.Head.Path.Name == FlagDocuments.Name))
        {
            return view.Settings;
        }

        var names = NamesIn(view);
        return view.Settings.Where(one => !IsOwn(view, one) || !names.Contains(FlagDocuments.EntryOf(one.Key)));
    }

    internal static HashSet<string> NamesIn(ResolvedView view) =>
        FlagDocuments.NamesIn(view.Settings.Select(static one => KeyValuePair.Create(one.Key, one.Value)));

    /// <summary>Every view also has the settings that its application imports.</summary>
    private static bool IsOwn(ResolvedView view, ResolvedSetting setting) =>
        view.Layers.Layers[setting.Raw.Layer].Head.Path.Name == FlagDocuments.Name;
}
