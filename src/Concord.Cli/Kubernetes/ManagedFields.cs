using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>
/// The sync stays an owner of what was once its release reference. A claim to <c>envFrom</c> would block an apply, and
/// one to an <c>env</c> entry would keep that entry after the manifest has dropped it.
/// </summary>
internal static class ManagedFields
{
    /// <returns>The managed fields without those claims. Null if there are none.</returns>
    public static string? Release(JsonNode? managedFields, WorkloadKind kind, JsonNode pod)
    {
        var references = PodTemplate
            .ReleaseReferencesOf(pod)
            .ToLookup(static reference => (reference.Container, reference.List), static reference => reference.Name);
        var entries = managedFields?.AsArray().OfType<JsonNode>() ?? [];
        var isChanged = false;
        foreach (var entry in entries.Where(static one => one.Text("manager") == SettingsSecret.Manager))
        {
            var spec = kind.TemplatePath!.Append("spec")
                .Aggregate(entry["fieldsV1"], static (node, field) => node?[$"f:{field}"]);
            foreach (var container in PodTemplate.ContainersOf(pod))
            {
                var name = container.Text("name");
                if ((spec?["f:containers"]?[KeyOf(name)] ?? spec?["f:initContainers"]?[KeyOf(name)]) is not { } claims)
                {
                    continue;
                }

                isChanged |= !references.Contains((name, "envFrom")) && claims.AsObject().Remove("f:envFrom");
                var variables = container.Items("env").Select(static one => one.Text("name"));
                foreach (var own in variables.Except(references[(name, "env")]))
                {
                    isChanged |= claims["f:env"]?.AsObject().Remove(KeyOf(own)) == true;
                }
            }
        }

        return isChanged ? managedFields!.ToJsonString() : null;
    }

    private static string KeyOf(string name) => $$"""k:{"name":"{{name}}"}""";
}
