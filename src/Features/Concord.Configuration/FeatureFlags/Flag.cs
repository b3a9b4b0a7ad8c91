using System.Text.Encodings.Web;
using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.FeatureManagement;
using Microsoft.FeatureManagement.FeatureFilters;

namespace Concord.Configuration.FeatureFlags;

/// <summary>The reasons and errors of OpenFeature.</summary>
public enum FlagReason
{
    Static,
    Disabled,
    TargetingMatch,
    Split,
    ParseError,
    TargetingKeyMissing,
    UnknownFilter,
}

/// <summary>What one user gets.</summary>
/// <param name="Value">JSON. Null if the flag could not be evaluated.</param>
public sealed record FlagResult(
    FlagReason Reason,
    string Explanation,
    bool Enabled = false,
    string? Variant = null,
    string? Value = null
);

/// <summary>One flag. Microsoft's library parses and evaluates it, exactly as in a .NET service.</summary>
public sealed class Flag
{
    private static readonly ContextualTargetingFilter Targeting = new();
    private static readonly TimeWindowFilter TimeWindow = new();
    private static readonly PercentageFilter Percentage = new();
    private static readonly JsonSerializerOptions Readable = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Fields that only Microsoft's schema has. Others have "id", "enabled" and "variants" too.</summary>
    private static readonly string[] SchemaFields =
    [
        FlagNodes.Filters,
        "conditions:requirement_type",
        "allocation:default_when_enabled",
        "allocation:default_when_disabled",
        "allocation:percentile",
        "allocation:user",
        "allocation:group",
    ];

    private readonly FeatureManager _manager;
    private readonly Dictionary<string, string?> _values = [];

    internal Flag(string name, ConfigNode node, ConfigPath source, IMemoryCache parameters)
    {
        (Name, Node, Source) = (name, node, source);
        IsCertain = node.Has("id", name) && Array.Exists(SchemaFields, field => node.At(field) is not null);
        HasSecrets = FlatSettings.Of(node).Exists(static one => SecretMask.IsIn(one.Value.Text));
        Filters = node.At(FlagNodes.Filters).Elements();
        foreach (var variant in node.At("variants").Elements())
        {
            _values.TryAdd(variant.TextAt("name"), variant.At("configuration_value")?.ToJson()?.ToJsonString(Readable));
        }

        node.Replace(FlagNodes.Scalar("id", name, ScalarKind.Text));
        var root = FlagNodes.Group("", FlagNodes.Group("feature_management", FlagNodes.Group("feature_flags", node)));
        var definitions = new ConfigurationFeatureDefinitionProvider(NodeConfiguration.Of(root));
        _manager = new(definitions) { FeatureFilters = [Targeting, TimeWindow, Percentage], Cache = parameters };
        try
        {
            // The library's tasks are complete when it returns them.
            Allocation = Bind(definitions.GetFeatureDefinitionAsync(name).GetAwaiter().GetResult().Allocation ?? new());
            Audience = Filters.ConvertAll(BindFilter).Find(static one => one is not null);
        }
        catch (Exception e) when (e is FeatureManagementException or ArgumentException or InvalidOperationException)
        {
            Problem = e.Message;
        }
    }

    /// <summary>Percentages choose their users by this spelling.</summary>
    public string Name { get; }

    /// <summary>The highest layer that sets a part of the flag.</summary>
    public ConfigPath Source { get; }

    /// <summary>Why the library cannot use the flag. Null if it can.</summary>
    public string? Problem { get; }

    public bool IsEnabled => bool.TryParse(Node.TextAt("enabled"), out var isOn) && isOn;

    /// <summary>The variant that everybody gets while the flag is off, if its value is true. Otherwise null.</summary>
    public string? TrueWhileOff =>
        Allocation.DefaultWhenDisabled is { } variant
        && bool.TryParse(_values.GetValueOrDefault(variant)?.Trim('"'), out var isTrue)
        && isTrue
            ? variant
            : null;

    /// <summary>It has masks instead of some values.</summary>
    public bool HasSecrets { get; }

    /// <summary>It is certainly meant as a flag of Microsoft's schema, and not in a team's own format.</summary>
    internal bool IsCertain { get; }

    internal ConfigNode Node { get; }

    internal List<ConfigNode> Filters { get; }

    /// <summary>That of the first targeting filter.</summary>
    internal Audience? Audience { get; }

    internal Allocation Allocation { get; } =
        new()
        {
            User = [],
            Group = [],
            Percentile = [],
        };

    /// <summary>The JSON of each variant that has a value.</summary>
    internal IReadOnlyDictionary<string, string?> Values => _values;

    public async ValueTask<FlagResult> EvaluateAsync(
        string user,
        IReadOnlyList<string> groups,
        CancellationToken cancellation
    )
    {
        try
        {
            var context = new TargetingContext { UserId = user, Groups = groups };
            var isOn = await _manager.IsEnabledAsync(Name, context, cancellation);
            var variant =
                _values.Count == 0 ? null : (await _manager.GetVariantAsync(Name, context, cancellation))?.Name;
            var (reason, explanation) = FlagExplanation.Of(this, context, isOn, variant);
            var value = variant is null ? null : _values[variant];

            // All callers without a name would fall into the same bucket.
            return reason == FlagReason.Split && user.Length == 0
                ? new(FlagReason.TargetingKeyMissing, "A percentage decides, so the user must be named.")
                : new(reason, explanation, isOn, variant, value ?? (isOn ? "true" : "false"));
        }
        catch (FeatureManagementException e) when (e.Error == FeatureManagementError.MissingFeatureFilter)
        {
            return new(FlagReason.UnknownFilter, $"{e.Message} Only a service that has it can evaluate the flag.");
        }
        catch (Exception e) when (e is FeatureManagementException or ArgumentException or InvalidOperationException)
        {
            return new(FlagReason.ParseError, e.Message);
        }
    }

    /// <summary>Asks the library whether an audience of this flag would include the user.</summary>
    internal bool Includes(Audience audience, TargetingContext user) =>
        Targeting
            .EvaluateAsync(
                new()
                {
                    FeatureName = Name,
                    Settings = new TargetingFilterSettings { Audience = audience },
                },
                user
            )
            .GetAwaiter()
            .GetResult();

    /// <summary>The library would notice wrong parameters only when an evaluation reaches the filter.</summary>
    private Audience? BindFilter(ConfigNode filter)
    {
        var parameters = NodeConfiguration.Of(filter.At("parameters"));
        if (filter.IsFilter(FlagNodes.Targeting))
        {
            var audience = ((TargetingFilterSettings)Targeting.BindParameters(parameters)).Audience;
            Includes(audience, new() { UserId = "", Groups = [] });
            return audience;
        }

        IFilterParametersBinder? binder =
            filter.IsFilter("Microsoft.TimeWindow") ? TimeWindow
            : filter.IsFilter("Microsoft.Percentage") ? Percentage
            : null;
        binder?.BindParameters(parameters);
        return null;
    }

    /// <summary>The library's lists are lazy: each evaluation would parse them again.</summary>
    private Allocation Bind(Allocation allocation)
    {
        allocation.User = [.. allocation.User ?? []];
        allocation.Group = [.. allocation.Group ?? []];
        allocation.Percentile = [.. allocation.Percentile ?? []];
        string?[] named =
        [
            allocation.DefaultWhenEnabled,
            allocation.DefaultWhenDisabled,
            .. allocation.User.Select(static one => one.Variant),
            .. allocation.Group.Select(static one => one.Variant),
            .. allocation.Percentile.Select(static one => one.Variant),
        ];
        if (
            _values.Count > 0
            && Array.Find(named, one => one is { Length: > 0 } && !_values.ContainsKey(one)) is { } unknown
        )
        {
            throw new InvalidOperationException($"The allocation names the unknown variant '{unknown}'.");
        }

        return allocation.Percentile.All(static one => one.From >= 0 && one.From <= one.To && one.To <= 100)
            ? allocation
            : throw new InvalidOperationException("A percentile must rise from 'from' to 'to', within 0 and 100.");
    }
}
