using System.Text.Json.Nodes;
using Concord.Configuration.FeatureFlags;
using Concord.Configuration.Model;
using Concord.Documents.Editing;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Protocol.V1;
using static Concord.Configuration.FeatureFlags.FlagNodes;

namespace Concord.Configuration.Delivery;

/// <summary>What a developer puts on top of a view, and the layers that it becomes. Pure.</summary>
/// <param name="Set">Keys as people type them. They override the file.</param>
/// <param name="Types">For some keys of <paramref name="Set"/>.</param>
public sealed record LocalValues(
    ConfigDocument? File,
    IReadOnlyDictionary<string, string> Set,
    IReadOnlyDictionary<string, ScalarKind> Types
)
{
    private const string FlagPrefix = "flags/";
    private const string Enabled = ":enabled";

    /// <summary>The settings of the file. Empty without a file.</summary>
    internal ConfigNode FileLayer() => Group("", FileTree.Children.Where(static one => !IsFlag(one.Name)));

    /// <summary>A section 'flags' is meant as flags, unless the application has such a setting.</summary>
    internal void RefuseFlagSection(ConfigNode published)
    {
        if (FileTree.At("flags") is { IsList: false, Value: null, IsEmpty: false } && published.At("flags") is null)
        {
            throw Refusal.Invalid(
                "The section 'flags' of the local file sets no flags.",
                "local",
                "Write one line for each flag, as in 'flags/NAME: on'."
            );
        }
    }

    /// <summary>The settings of <see cref="Set"/>. A value without a type takes that of the value below it.</summary>
    /// <param name="below">The view with the file.</param>
    /// <param name="typeOf">The type of one of its values.</param>
    internal ConfigNode SetLayer(ConfigNode below, Func<ConfigValue, ScalarKind> typeOf)
    {
        var json = new JsonObject();
        foreach (var (typed, text) in Set.Where(static one => !IsFlag(one.Key)))
        {
            var key = TypedKeys.In(below, typed);
            key = below.At(key) is null ? KeyText.Normalise(key) : key;
            var (present, hasType) = (below.At(key), Types.TryGetValue(typed, out var type));
            var value =
                hasType ? Literal(text, type)
                : present is { IsList: true } && BracketList.Parse(text) is { } elements
                    ? new JsonArray([.. elements.Select(one => Like(present.At("0"), one))])
                : Like(present, text);
            if (!json.TryAdd(key, value))
            {
                throw Refusal.Invalid($"'{ConfigNames.Shorten(typed)}' is given twice.", "local.set", "Give it once.");
            }
        }

        return Parse(new(ConfigFormat.Json, json.ToJsonString()));

        JsonNode? Like(ConfigNode? present, string text) =>
            Literal(
                text,
                present?.Value is { IsNull: false } value ? typeOf(value)
                    : text is "true" or "false" ? ScalarKind.Boolean
                    : ScalarKind.Text
            );
    }

    /// <summary>Gives each flag that is set locally one result for all users.</summary>
    /// <param name="below">The published flags.</param>
    internal ConfigNode FlagLayer(ConfigNode below)
    {
        var wanted = FlatSettings
            .Of(Group("", FileTree.Children.Where(static one => IsFlag(one.Name))))
            .Select(static one => KeyValuePair.Create(one.Key, one.Value.Text))
            .Concat(Set.Where(static one => IsFlag(one.Key)));

        return Group("", wanted.Select(one => Flag(NameOf(one.Key[FlagPrefix.Length..]), one.Value)));

        // People copy the field from the published flag. Some formats read a dot in a name as a separator.
        static string NameOf(string key) =>
            (key.EndsWith(Enabled, StringComparison.OrdinalIgnoreCase) ? key[..^Enabled.Length] : key).Replace(
                ':',
                '.'
            );

        ConfigNode Flag(string name, string result)
        {
            var present = below.At([name]);
            var isVariant = present.At("variants").Elements().Exists(one => one.TextAt("name") == result);
            var isOn =
                isVariant
                || result.ToUpperInvariant() switch
                {
                    "TRUE" or "ON" => true,
                    "FALSE" or "OFF" => false,
                    _ => throw Refusal.Invalid(
                        $"The flag '{ConfigNames.Shorten(name)}' has no variant '{ConfigNames.Shorten(result)}'.",
                        "local",
                        "Set it to on, to off, or to one of its variants."
                    ),
                };
            var flag = Group(
                name,
                Text("id", present?.Name ?? name),
                Scalar("enabled", isOn ? "true" : "false", ScalarKind.Boolean),
                Group("conditions", List("client_filters", []))
            );
            if (isVariant)
            {
                string[] rules = ["user", "group", "percentile"];
                var none = rules.Select(static one => List(one, []));
                flag.Replace(Group("allocation", [Text("default_when_enabled", result), .. none]));
            }

            return flag;
        }
    }

    private ConfigNode FileTree => field ??= File is null ? new("") : Parse(File);

    private static bool IsFlag(string key) => key.StartsWith(FlagPrefix, StringComparison.OrdinalIgnoreCase);

    private static JsonNode? Literal(string text, ScalarKind type) =>
        new TypedText(text, type).Literal is { } literal ? JsonNode.Parse(literal) : JsonValue.Create(text);

    /// <summary>A mask would name a stored secret, which may be one that the view does not have.</summary>
    private static ConfigNode Parse(ConfigDocument document)
    {
        var tree = document.Parse(ConfigNames.DefaultName);
        return FlatSettings.Of(tree).FirstOrDefault(static one => SecretMask.IsIn(one.Value.Text)).Key is { } key
            ? throw Refusal.Invalid(
                $"The local value of '{ConfigNames.Shorten(key)}' is the mask of a secret.",
                "local",
                "Write a value of your own, or leave the key out to get the published secret."
            )
            : tree;
    }
}
