using System.Diagnostics.CodeAnalysis;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Concord.Extensions.Schemas;

namespace Concord.Extensions;

/// <summary>
/// Builds the JSON Schema for <c>concord schema put</c> from options classes and their data annotations. It describes
/// what .NET's configuration binder accepts. Default values are left out, because they may be secrets.
/// </summary>
public sealed class ConcordSchema
{
    private static readonly JsonSerializerOptions Readable = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly JsonObject _root = new()
    {
        ["$schema"] = "https://json-schema.org/draft/2020-12/schema",
        ["x-ignore-case"] = true,
    };

    /// <summary>
    /// By default, a key is required if the default value of its property fails its annotations. Set this to false if
    /// such keys come from other sources, such as appsettings.json.
    /// </summary>
    public bool RequireKeys { get; init; } = true;

    /// <summary>Refuses keys that an options class does not have, which finds typing errors.</summary>
    public bool RejectUnknownKeys { get; init; }

    /// <param name="section">Where the options are in Concord, such as "Shop:Pricing". Empty for the root.</param>
    [RequiresUnreferencedCode(OptionsSchema.Reflection)]
    public ConcordSchema Add<TOptions>(string section)
        where TOptions : class
    {
        ArgumentNullException.ThrowIfNull(section);
        var schema = new OptionsSchema(RequireKeys, RejectUnknownKeys).Of(typeof(TOptions), defaults: null);
        foreach (var name in Enumerable.Reverse(section.Split(':', StringSplitOptions.RemoveEmptyEntries)))
        {
            schema = OptionsSchema.Group(new() { [name] = schema }, schema.ContainsKey("required") ? [name] : []);
        }

        Merge(_root, schema);
        return this;
    }

    public string ToJson() => _root.ToJsonString(Readable);

    /// <summary>Sections may share a parent, and several classes may read one section.</summary>
    private static void Merge(JsonObject target, JsonObject source)
    {
        foreach (var (name, value) in source)
        {
            var present = target.FirstOrDefault(one => one.Key.Equals(name, StringComparison.OrdinalIgnoreCase)).Value;
            switch (present, value)
            {
                case (JsonObject group, JsonObject added):
                    Merge(group, added);
                    break;
                case (JsonArray names, JsonArray added) when name == "required":
                    target[name] = OptionsSchema.List(
                        names.GetValues<string>().Union(added.GetValues<string>(), StringComparer.OrdinalIgnoreCase)
                    );
                    break;
                default:
                    target[name] = value?.DeepClone();
                    break;
            }
        }
    }
}
