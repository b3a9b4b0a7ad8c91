using System.Text.Json;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Input;
using Concord.Migration.Model;

namespace Concord.Migration.Sources;

internal sealed record Manifest(ExportFile File, JsonElement Top)
{
    public string Kind { get; init; } = Top.Text("kind") ?? "";

    public string Name { get; } = Top.Text("metadata", "name") ?? File.Stem;

    public string Origin => $"{File.Path}, {Kind} {Name}";

    public bool HasData => Kind is "ConfigMap" or "Secret";

    public JsonElement Pod =>
        Kind switch
        {
            "Pod" => Top.At("spec"),
            "CronJob" => Top.At("spec", "jobTemplate", "spec", "template", "spec"),
            _ => Top.At("spec", "template", "spec"),
        };
}

/// <summary>Manifests, or the output of 'kubectl get -o yaml'. Several namespaces become environments.</summary>
internal static class KubernetesReader
{
    public static void Read(Export export, MigrationOptions options, SourceSet set)
    {
        var manifests = export
            .Files.Where(file => file.Extension is "yaml" or "yml" or "json" || export.Files.Count == 1)
            .SelectMany(file => ManifestsOf(file, set))
            .ToLookup(ReasonToLeave);
        foreach (var left in manifests.Where(static one => one.Key is not null))
        {
            foreach (var manifest in left)
            {
                if (Credentials.IsEncryptedBySops(manifest.Kind))
                {
                    set.Doubt(manifest.File.Path, "The file is still encrypted with sops. Decrypt it first.");
                    continue;
                }

                set.LeaveOut(manifest.Origin, left.Key!);
            }
        }

        // A manifest without a namespace gets it from kubectl, usually the one that its neighbours name.
        var named = manifests[null].Select(NamespaceOf).OfType<string>().Distinct().ToList();
        var namespaces = manifests[null].ToLookup(one => NamespaceOf(one) ?? (named is [var only] ? only : "default"));
        foreach (var objects in namespaces)
        {
            var environment =
                namespaces.Count == 1
                    ? options.Environment ?? objects.Key.Split('-').LastOrDefault(Names.IsUsualEnvironment)
                : objects.Key == ConfigNames.DefaultEnvironment ? "default-namespace"
                : objects.Key;
            new KubernetesNamespace(set, options with { Environment = environment }, Distinct(objects)).Read();
        }
    }

    private static string? NamespaceOf(Manifest manifest) =>
        manifest.Top.Text("metadata", "namespace")
        ?? manifest.File.Folders.LastOrDefault(static one =>
            Names.IsUsualEnvironment(one) && one is not ("k8s" or "kubernetes" or "docker")
        );

    private static string? ReasonToLeave(Manifest manifest) =>
        manifest.Name == "kube-root-ca.crt"
        || manifest.Top.Text("type")
            is "kubernetes.io/service-account-token"
                or "helm.sh/release.v1"
                or "kubernetes.io/dockerconfigjson"
            ? "It belongs to the cluster, not to a service."
        : manifest.HasData ? null
        : manifest.Kind == "Kustomization" ? "Kustomize is not run. Migrate the output of 'kubectl kustomize' instead."
        : manifest.Kind is "SealedSecret" or "ExternalSecret" ? "It has no readable values. Export its Secret."
        : !manifest.Pod.At("containers").Items().Any() || manifest.Top.At("metadata", "ownerReferences").Items().Any()
            ? "It has no settings of its own."
        : null;

    private static List<Manifest> Distinct(IEnumerable<Manifest> manifests) =>
        [
            .. manifests
                .GroupBy(static one => (one.Kind, one.Name))
                .Select(static same =>
                    same.FirstOrDefault(one => !JsonElement.DeepEquals(one.Top, same.First().Top)) is { } other
                        ? throw new MigrationException(
                            $"{same.First().Origin} is also in {other.File.Path}, with other content.",
                            "Leave one out with --exclude, or migrate the output of 'kubectl kustomize'."
                        )
                        : same.First()
                ),
        ];

    private static IEnumerable<Manifest> ManifestsOf(ExportFile file, SourceSet set)
    {
        var text = file.Text(set);
        if (
            !text.Contains("apiVersion", StringComparison.Ordinal)
            || (text.Contains("{{", StringComparison.Ordinal) && file.Folders.Contains("templates"))
        )
        {
            set.LeaveOut(file.Path, "It is not a manifest. For a chart, migrate the output of 'helm template'.");
            return [];
        }

        return Parse(file, text);
    }

    /// <summary>The items of a List count as manifests.</summary>
    internal static IEnumerable<Manifest> Parse(ExportFile file, string text) =>
        ForeignYaml
            .Split(text)
            .Select(
                (one, i) =>
                    file.Extension == "json"
                        ? ForeignJson.Parse(file.Path, one)
                        : ForeignYaml.Parse($"{file.Path} (document {i + 1})", one)
            )
            .SelectMany(top =>
                top.Text("kind") is [.. var kind, 'L', 'i', 's', 't']
                    ? top.At("items")
                        .Items()
                        .Select(item => new Manifest(file, item) { Kind = item.Text("kind") ?? kind })
                    : [new(file, top)]
            );
}
