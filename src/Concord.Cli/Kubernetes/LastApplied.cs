using System.Text.Json;
using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>
/// The copy of the manifest that an apply on the client leaves. Argo CD drops empty lists from a manifest, but not
/// from this copy. So it would expect such a list to go with all its release references, and sync for ever.
/// </summary>
internal static class LastApplied
{
    public const string Annotation = "kubectl.kubernetes.io/last-applied-configuration";

    /// <returns>The copy without the empty lists that release references can fill. Null if it has none.</returns>
    public static string? WithoutEmptyLists(string? text, WorkloadKind kind)
    {
        try
        {
            var copy = JsonNode.Parse(text ?? "null", documentOptions: new() { AllowDuplicateProperties = false });
            var spec = kind.TemplatePath!.Append("spec").Aggregate(copy, static (node, field) => node?[field]);
            if (spec is null)
            {
                return null;
            }

            var removed = PodTemplate
                .ContainersOf(spec)
                .SelectMany(static _ => PodTemplate.Lists, static (parent, list) => (Parent: parent, List: list))
                .Append((Parent: spec, List: "volumes"))
                .Count(static one => !one.Parent.Items(one.List).Any() && one.Parent.AsObject().Remove(one.List));
            return removed > 0 ? copy!.ToJsonString() : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // Anybody can write this annotation. If it is no manifest, no diff uses it.
            return null;
        }
    }
}
