using System.Security.Cryptography;
using System.Text;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Delivery;

/// <summary>
/// A view with a developer's <see cref="LocalValues"/> as its top layers, so that references and types follow them. It
/// is always the stable release, and is neither cached nor listed.
/// </summary>
/// <param name="Sources">Changes when a published layer does.</param>
/// <param name="View">Null if the caller knows these sources.</param>
public sealed record LocalView(string Sources, ResolvedView? View)
{
    /// <exception cref="ConfigException">There is no such view, a right is missing, or a value is wrong.</exception>
    internal static LocalView Of(ConfigState now, ViewKey key, LocalValues local, string knownSources)
    {
        var isOnlyFlags = key.Names is [FlagDocuments.Name];
        Existence.RequireView(now, key, "view", mayLackFlags: true);
        var selection = new ViewSelection(now, new(key));
        selection.Layers.Access.Require(now.Rights);
        var sources = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(selection.Fingerprint)));
        if (sources == knownSources)
        {
            return new(sources, null);
        }

        var view = ResolvedView.Of(now, selection);
        if (key.Names.Contains(ConfigNames.DefaultName))
        {
            local.RefuseFlagSection(view.Tree);
        }

        List<(PlannedChange Change, ConfigNode Tree)> layers = [];
        Add("file", local.File?.Format ?? ConfigFormat.Json, Wanted(local.FileLayer()));
        Add("set", ConfigFormat.Json, Wanted(local.SetLayer(view.Tree, view.TypeOf)));
        if (key.Names.Contains(FlagDocuments.Name))
        {
            Add("flags", ConfigFormat.Json, local.FlagLayer(view.Tree));
        }

        RequireSecrets(view, now.Rights);
        return new(sources, view.Revealed(now));

        // The view of the flags has the imports too, whose secrets may need local values. But it gets no new groups,
        // which could be taken for flags.
        ConfigNode Wanted(ConfigNode settings) =>
            isOnlyFlags
                ? FlagNodes.Group("", settings.Children.Where(one => view.Tree.TryGet(one.Name, out _)))
                : settings;

        void Add(string origin, ConfigFormat format, ConfigNode tree)
        {
            if (!tree.IsEmpty)
            {
                var path = new ConfigPath(key.Application, key.Environment, origin, Labels.Parse("local=true", ""));
                layers.Add((new(path, new(format, "")), tree));
                var state = key.StateIn(now).WithTrees(layers);
                var heads = layers.Select(static one => new PublishedHead(
                    one.Change.Path,
                    0,
                    one.Change.Document!.Format,
                    Removed: false,
                    Revision: 0
                ));
                view = ResolvedView.Of(state, key.WithoutRelease(), selection.Layers.Below(heads));
            }
        }
    }

    private static void RequireSecrets(ResolvedView view, ConfigRights rights)
    {
        var denied = view.DeliveryAccess.Missing(rights).Select(static one => one.Path).ToList();
        if (denied is [var first, ..])
        {
            var keys = view
                .Settings.Where(static one => SecretMask.IsIn(one.Raw.Text))
                .Where(one => IsDenied(view.Layers.Layers[one.Raw.Layer].Head.Path))
                .Select(static one => one.Key)
                .ToList();
            var refusal = rights.ReadRefusal(first, ConfigurationRight.ReadSecrets);
            throw new ConfigException(
                refusal with
                {
                    Remedy =
                        $"Give these keys local values, with --set or in the local file: {Refusal.Some(keys)}. "
                        + $"Or ask an owner for the right read-secrets on {first.Application}/{view.Key.Environment}.",
                }
            );
        }

        bool IsDenied(ConfigPath path) => !view.Layers.Access.WithSecrets([path]).IsGrantedTo(rights);
    }
}
