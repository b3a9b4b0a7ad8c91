using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>Chooses how the settings reach the containers of a manifest, or finds that they cannot.</summary>
internal static class ManifestRules
{
    /// <summary>The field manager of Flux' Kustomizations.</summary>
    private const string Flux = "kustomize-controller";

    /// <summary>In these volumes, the kubelet makes each nested mount point a directory, which takes no file.</summary>
    private static readonly string[] Projections = ["secret", "configMap", "projected", "downwardAPI"];

    /// <param name="workload">It has its options and its template.</param>
    public static Workload Apply(Workload workload, JsonNode metadata)
    {
        var (spec, options) = (workload.Template!.ManifestSpec(), workload.Options!);
        var uses = SecretUse.AllOf(spec, options.Secret);
        var readers = Array.ConvertAll(uses, static one => one.Container);
        options = options with
        {
            Containers = options.Containers.Length == 0 ? readers : options.Containers,
            AvoidsEnv = metadata.Items("managedFields").Any(static one => one.Text("manager") == Flux),
        };
        var allowReferences =
            options is { File: null, AvoidsEnv: false }
            && uses.All(one => one.AllowsReferences && options.Chooses(one.Container));
        return workload with
        {
            Options = options with { IsInPlace = uses.Length > 0 && !allowReferences },
            Uses = uses,
            NamesSecret =
                uses.Length > 0 && uses.All(static one => one.Waits) && options.Containers.All(readers.Contains),
            Refusal = PodTemplate
                .ContainersOf(spec)
                .Where(one => options.Chooses(one.Text("name")))
                .Select(one => RefusalOf(spec, one, options, readers.Contains(one.Text("name"))))
                .FirstOrDefault(static one => one is not null),
        };
    }

    private static string? RefusalOf(JsonNode spec, JsonNode container, WorkloadOptions options, bool readsSecret)
    {
        const string Domain = WorkloadOptions.Domain;
        var name = container.Text("name");
        if (options.File is not { } file)
        {
            return options.AvoidsEnv && !readsSecret && container.Items("envFrom").Any()
                ? $"Flux owns the envFrom of the container {name}, and may delete a workload whose env has "
                    + $"release references. Name a Secret in {Domain}secret, and add it to that envFrom."
                : null;
        }

        if (readsSecret)
        {
            return $"The container {name} gets {Domain}file, so it cannot use the Secret {options.Secret} too. "
                + "Let an init container copy the file from that Secret to an emptyDir, "
                + $"and name the other containers in {Domain}containers.";
        }

        return CanMount(spec, container, file)
            ? null
            : $"The annotation {Domain}file is '{file}'. Write a path at which the manifest mounts nothing, "
                + "and outside the mounts of Secrets and ConfigMaps.";
    }

    /// <summary>Whether a kubelet can mount a file at this path, beside the manifest's mounts.</summary>
    private static bool CanMount(JsonNode spec, JsonNode container, string file)
    {
        var nearest = container
            .Items("volumeMounts")
            .Where(one => $"{file}/".StartsWith($"{PathOf(one)}/", StringComparison.Ordinal))
            .MaxBy(static one => PathOf(one).Length);
        if (nearest is null)
        {
            return true;
        }

        var volume = spec.Items("volumes").FirstOrDefault(one => one.Text("name") == nearest.Text("name"));
        return PathOf(nearest) != file && Projections.All(kind => volume?[kind] is null);

        static string PathOf(JsonNode mount) => mount.Text("mountPath").TrimEnd('/');
    }
}
