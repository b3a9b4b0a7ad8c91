using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Documents.Schemas;
using Concord.Protocol.V1;
using Concord.Shared.Conventions;

namespace Concord.Configuration.Releases;

/// <param name="Layer">The configuration that sets the key; null if the key is missing.</param>
public sealed record ViewViolation(ViewKey View, SchemaViolation Violation, ConfigPath? Layer)
{
    public string ViewName
    {
        get => field ?? ReachedViews.NameOf(View);
        init;
    }

    /// <summary>It is equal for the views of an environment that inherit the same mistake.</summary>
    internal (string, string, string, ConfigPath?) Identity =>
        (View.Environment, Violation.Key, Violation.Demand, Layer);

    public override string ToString() =>
        $"{Violation.Message} (rule '{Violation.Rule}'"
        + (Layer is null ? "" : $", in {Layer}")
        + (Violation.Line > 0 ? $" line {Violation.Line}" : "")
        + $", as {ViewName} sees it)";
}

/// <summary>Applies an application's schema to its views.</summary>
/// <param name="mayOpen">
/// Whether the secrets of a configuration are checked. With patterns of their own, callers could guess any secret that
/// is checked for them.
/// </param>
internal sealed class SchemaCheck(ConfigSchema schema, Func<ConfigPath, bool> mayOpen, bool matchesCase = false)
{
    private readonly SchemaChecker _checker = new(schema) { MatchesCase = matchesCase };

    /// <summary>The views in which a secret was not checked.</summary>
    public int RestrictedViews { get; private set; }

    public List<ViewViolation> Of(ConfigState state, ResolvedView view) =>
        Check(state, view, IsComplete(state, view.Key), []);

    /// <summary>For a service that will run with this view, so even the defaults need all required keys.</summary>
    public List<ViewViolation> AsDeployed(ConfigState state, ResolvedView view) =>
        Check(state, view, HasAllNames(state, view.Key), []);

    /// <summary>Its clients may take required keys from other documents, and they fill in placeholders.</summary>
    public List<ViewViolation> Of(ConfigState state, ForeignView document)
    {
        var view = document.Resolve(state);
        var open = view.Settings.Where(static one => one.Value.Contains("${", StringComparison.Ordinal));
        return Check(state, view, isComplete: false, open.Select(static one => one.Key));
    }

    private List<ViewViolation> Check(ConfigState state, ResolvedView view, bool isComplete, IEnumerable<string> open)
    {
        var unknown = view.Problems.Select(static problem => problem.Key).Concat(open).ToHashSet(KeyText.Identity);
        var settings = new List<FlatSetting>(view.Settings.Count);
        var secrets = ViewSecrets.Of(view);
        var opened = secrets?.Only(mayOpen).Open(state);
        RestrictedViews += secrets?.Sources.All(mayOpen) == false ? 1 : 0;

        // Feature flags have a schema of their own.
        foreach (var (key, stored, raw) in FlagSet.OtherSettings(view))
        {
            var value = opened is null
                ? stored
                : SecretMask.Replace(stored, mask => opened.GetValueOrDefault(mask, mask));
            settings.Add(new(key, raw with { Text = value }));
            if (SecretMask.IsIn(value) || SecretReference.Pattern.IsMatch(value))
            {
                unknown.Add(key);
            }
        }

        return
        [
            .. _checker
                .Check(settings, isComplete, unknown)
                .Select(one => new ViewViolation(
                    view.Key,
                    one,
                    one.Layer < 0 ? null : view.Layers.Layers[one.Layer].Head.Path
                )),
        ];
    }

    /// <summary>Defaults may leave keys to the environments, and one configuration may leave them to another.</summary>
    private static bool IsComplete(ConfigState state, ViewKey key) =>
        state.IsPublished(key.Application, state.Spelled(key.Application, key.Environment))
        && (
            key.Environment != ConfigNames.DefaultEnvironment
            || !state.PublishedEnvironments(key.Application).Skip(1).Any()
        )
        && HasAllNames(state, key);

    private static bool HasAllNames(ConfigState state, ViewKey key) =>
        ViewKey.OfAll(state, key.Application, key.Environment).Names.All(key.Names.Contains);
}
