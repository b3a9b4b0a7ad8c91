using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>What the sync keeps of an annotated Deployment or StatefulSet.</summary>
internal sealed record Workload(string Kind, string Name, string Uid, string ResourceVersion)
{
    public const string Deployment = "Deployment";
    public const string StatefulSet = "StatefulSet";

    /// <summary>Null if there is a <see cref="Problem"/> with the annotations.</summary>
    public WorkloadOptions? Options { get; init; }

    public string? Problem { get; init; }

    public SyncState State { get; init; } = new();

    /// <summary>As JSON text, which is several times smaller than its nodes.</summary>
    public string PodSpec { get; init; } = "";

    /// <summary>Null if it is not in exactly the containers that should have it.</summary>
    public SecretReference? Reference { get; init; }

    public string Images { get; init; } = "";

    public long Replicas { get; init; }

    /// <summary>It has pods, and Kubernetes replaces them all by itself. Otherwise it can prove no release.</summary>
    public bool Rolls { get; init; }

    /// <summary>Its controller has seen the present template.</summary>
    public bool IsObserved { get; init; }

    /// <summary>All its pods have the present template and are available.</summary>
    public bool IsRolledOut { get; init; }

    public string Path => $"{(Kind == Deployment ? "deployments" : "statefulsets")}/{Name}";

    public static Workload? Of(string kind, JsonNode item)
    {
        var (metadata, spec, status) = (item["metadata"]!, item["spec"]!, item["status"]);
        var annotations = metadata["annotations"]?.AsObject();
        if (annotations?[WorkloadOptions.Config] is null || metadata["deletionTimestamp"] is not null)
        {
            return null;
        }

        var workload = new Workload(
            kind,
            metadata.Text("name"),
            metadata.Text("uid"),
            metadata.Text("resourceVersion")
        );
        var (pod, strategy, replicas) = (spec["template"]!["spec"]!, spec["updateStrategy"], spec.Number("replicas"));
        var isObserved = status.Number("observedGeneration") >= metadata.Number("generation");
        try
        {
            var (options, reference) = (WorkloadOptions.Of(annotations, spec), SecretReference.Of(pod));
            return workload with
            {
                Options = options,
                State = SyncState.Parse((string?)annotations[SyncState.Annotation]),
                PodSpec = pod.ToJsonString(),
                Reference = JsonNode.DeepEquals(pod, reference.Into(pod, options.Containers)) ? reference : null,
                Images = string.Join(' ', SecretReference.ContainersOf(pod).Select(static one => one.Text("image"))),
                Replicas = replicas,
                Rolls =
                    replicas > 0
                    && (bool?)spec["paused"] != true
                    && strategy.Text("type") != "OnDelete"
                    && (strategy?["rollingUpdate"]).Number("partition") == 0,
                IsObserved = isObserved,
                IsRolledOut =
                    isObserved
                    && status.Number("replicas") == replicas
                    && status.Number("updatedReplicas") == replicas
                    && status.Number("availableReplicas") == replicas,
            };
        }
        catch (FormatException error)
        {
            return workload with { Problem = error.Message };
        }
    }

    /// <summary>How a Secret or an Event names this workload.</summary>
    public JsonObject ToObjectReference() =>
        new()
        {
            ["apiVersion"] = "apps/v1",
            ["kind"] = Kind,
            ["name"] = Name,
            ["uid"] = Uid,
        };

    /// <summary>A merge patch for the state and the template together. It fails if the workload has changed.</summary>
    public JsonObject PatchFor(SyncState state)
    {
        var spec = state.Target!.Into(JsonNode.Parse(PodSpec)!, Options!.Containers);
        return new()
        {
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = ResourceVersion,
                ["annotations"] = new JsonObject { [SyncState.Annotation] = state.ToJson() },
            },
            ["spec"] = new JsonObject { ["template"] = new JsonObject { ["spec"] = spec } },
        };
    }
}
