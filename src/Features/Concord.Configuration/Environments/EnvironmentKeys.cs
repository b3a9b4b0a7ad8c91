using System.Text;
using System.Text.Json.Serialization;
using Concord.Configuration.Drafts;
using Concord.Configuration.Storage;
using Concord.Protocol.V1;

namespace Concord.Configuration.Environments;

/// <summary>The keys for which each environment of an application has its own value, as patterns.</summary>
internal sealed record EnvironmentKeys(IReadOnlyList<string> Keys) : VersionedRecord
{
    public static EnvironmentKeys Of(ConfigState state, string application) =>
        state.Store.Get(KeyOf(application)) is { } item
            ? Decode(item, EnvironmentsJson.Default.EnvironmentKeys)
            : new([]);

    public KeyPatterns Patterns() => KeyPatterns.From(Keys, "keys");

    public void WriteTo(DraftBatch batch, string application) =>
        batch.Add(
            new(
                [Unchanged.In(batch.State.Store, KeyOf(application))],
                [Put(KeyOf(application), this, EnvironmentsJson.Default.EnvironmentKeys)],
                []
            ),
            batch.State.Rights.ToUse(ConfigurationRight.Edit, application, NamePattern.Any)
        );

    private static byte[] KeyOf(string application) =>
        Encoding.UTF8.GetBytes($"{ConfigKeys.Prefix}environment-keys/{application}");
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(EnvironmentKeys))]
internal sealed partial class EnvironmentsJson : JsonSerializerContext;
