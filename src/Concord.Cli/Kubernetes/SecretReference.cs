using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>The version of the settings to which a pod spec refers.</summary>
/// <param name="File">Where the containers get them. Null: as variables.</param>
internal sealed record SecretReference(string Secret, string? File = null)
{
    public const string FileKey = "settings";
    public static readonly SecretReference None = new("");

    public static SecretReference Of(JsonNode spec) =>
        PodTemplate.ReleaseReferencesOf(spec).MaxBy(static one => one.List == "volumeMounts") is { } reference
            ? new(reference.Secret, reference.List == "volumeMounts" ? reference.Name : null)
            : None;
}
