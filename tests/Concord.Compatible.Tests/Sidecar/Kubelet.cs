using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Concord.Tests.Compatible;

/// <summary>
/// What the containers of a pod get, by the rules of <c>makeEnvironmentVariables</c> in Kubernetes'
/// <c>kubelet_pods.go</c>. It is the oracle for the sync, so it must use none of the product's code.
/// </summary>
/// <param name="find">The data of a Secret or a ConfigMap. Null if it does not exist.</param>
internal sealed partial class Kubelet(Func<string, IReadOnlyDictionary<string, string>?> find)
{
    /// <returns>By <c>CONTAINER NAME</c> and <c>CONTAINER PATH</c>. Null without a required source or key.</returns>
    public SortedDictionary<string, string>? Start(JsonNode spec)
    {
        var result = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var container in List(spec, "initContainers").Concat(List(spec, "containers")))
        {
            if (VariablesOf(container) is not { } variables || FilesOf(spec, container) is not { } files)
            {
                return null;
            }

            foreach (var (name, value) in variables.Concat(files))
            {
                result[$"{container["name"]} {name}"] = value;
            }
        }

        return result;
    }

    private static IEnumerable<JsonNode> List(JsonNode? parent, string field) =>
        parent?[field]?.AsArray().OfType<JsonNode>() ?? [];

    private static bool IsOptional(JsonNode source) => (bool?)source["optional"] == true;

    [GeneratedRegex(@"\$\$|\$\(([^)]*)\)")]
    private static partial Regex Expansion();

    private Dictionary<string, string>? VariablesOf(JsonNode container)
    {
        Dictionary<string, string> variables = [];
        foreach (var entry in List(container, "envFrom"))
        {
            var source = (entry["secretRef"] ?? entry["configMapRef"])!;
            if (DataOf(source) is not { } data)
            {
                return null;
            }

            foreach (var (key, value) in data)
            {
                variables[$"{entry["prefix"]}{key}"] = value;
            }
        }

        foreach (var entry in List(container, "env"))
        {
            var name = (string)entry["name"]!;
            if (entry["valueFrom"]?["secretKeyRef"] is not { } source)
            {
                variables[name] = Expansion()
                    .Replace((string?)entry["value"] ?? "", one =>
                        one.Value == "$$" ? "$" : variables.GetValueOrDefault(one.Groups[1].Value, one.Value)
                    );
            }
            else if (DataOf(source)?.GetValueOrDefault((string)source["key"]!) is { } value)
            {
                variables[name] = value;
            }
            else if (!IsOptional(source))
            {
                return null;
            }
        }

        return variables;
    }

    private Dictionary<string, string>? FilesOf(JsonNode spec, JsonNode container)
    {
        Dictionary<string, string> files = [];
        foreach (var mount in List(container, "volumeMounts"))
        {
            var volume = List(spec, "volumes").Single(one => (string?)one["name"] == (string?)mount["name"]);
            foreach (var source in List(volume["projected"], "sources").DefaultIfEmpty(volume))
            {
                if (DataOf(source["secret"]!) is not { } data)
                {
                    return null;
                }

                foreach (var (key, value) in data)
                {
                    files[$"{mount["mountPath"]}/{key}"] = value;
                }
            }
        }

        return files;
    }

    private IReadOnlyDictionary<string, string>? DataOf(JsonNode source) =>
        find((string)(source["name"] ?? source["secretName"])!)
        ?? (IsOptional(source) ? new Dictionary<string, string>() : null);
}
