using System.Text.Json.Nodes;

namespace Concord.Cli.Kubernetes;

/// <summary>What the sync keeps of an annotated object.</summary>
internal sealed record Workload(WorkloadKind Kind, string Name, string Uid, string ResourceVersion)
{
    /// <summary>Null if there is a <see cref="Problem"/> with the annotations.</summary>
    public WorkloadOptions? Options { get; init; }

    public string? Problem { get; init; }

    /// <summary>Why no release can reach the pods of this manifest. They keep the settings that they have.</summary>
    public string? Refusal { get; init; }

    public SyncState State { get; init; } = new();

    /// <summary>Null if its kind has none that can be changed. Such an object only gets a fixed Secret.</summary>
    public PodTemplate? Template { get; init; }

    /// <summary>The containers that read the fixed Secret.</summary>
    public SecretUse[] Uses { get; init; } = [];

    /// <summary>
    /// All containers that get the settings name the fixed Secret, so they need no release references to have it.
    /// </summary>
    public bool NamesSecret { get; init; }

    /// <summary>
    /// The settings of its next pod. Null if they are not in exactly the containers that should have them.
    /// <see cref="TemplateWriter.Resolve"/> sets it, because it depends on the Secrets.
    /// </summary>
    public SecretReference? Reference { get; init; }

    /// <summary>The managed fields without the sync's needless claims, if it has some.</summary>
    public string? ReleasedFields { get; init; }

    /// <summary>The last applied manifest without its empty lists, if it has some.</summary>
    public string? TidiedManifest { get; init; }

    public string Images { get; init; } = "";

    /// <summary>The time of the last <c>kubectl rollout restart</c>.</summary>
    public string RestartedAt { get; init; } = "";

    public long Replicas { get; init; }

    /// <summary>It has pods, and Kubernetes replaces them all by itself. Otherwise it can prove no release.</summary>
    public bool Rolls { get; init; }

    /// <summary>Its controller has seen the present template.</summary>
    public bool IsObserved { get; init; }

    /// <summary>All its pods have the present template and are available.</summary>
    public bool IsRolledOut { get; init; }

    /// <summary>Kubernetes refuses to create a pod of a Deployment, as under a full quota.</summary>
    public bool LacksRoom { get; init; }

    /// <summary>Concord lists a workload without a verdict, but does not choose it as a canary.</summary>
    public bool GivesVerdicts => Rolls || Refusal is not null;

    public string Path => $"{Kind.Resource}/{Name}";

    public static Workload? Of(WorkloadKind kind, JsonNode item)
    {
        var metadata = item["metadata"]!;
        var annotations = metadata["annotations"]?.AsObject();
        // With a typo in one of the two, it must still keep its fixed Secret.
        var asks = annotations?[WorkloadOptions.Config] ?? annotations?[WorkloadOptions.Domain + "secret"];
        if (annotations is null || asks is null || metadata["deletionTimestamp"] is not null)
        {
            return null;
        }

        var workload = new Workload(
            kind,
            metadata.Text("name"),
            metadata.Text("uid"),
            metadata.Text("resourceVersion")
        );
        try
        {
            var template = kind.TemplatePath?.Aggregate(item, static (node, field) => node[field]!);
            var options = WorkloadOptions.Of(annotations, item["spec"], template?["spec"]);
            if (template is null)
            {
                return workload with { Options = options };
            }

            var pod = template["spec"]!;
            workload = workload with
            {
                Options = options,
                State = SyncState.Parse((string?)annotations[SyncState.Annotation]),
                Template = PodTemplate.Of(template),
                TidiedManifest = LastApplied.WithoutEmptyLists((string?)annotations[LastApplied.Annotation], kind),
                ReleasedFields = ManagedFields.Release(metadata["managedFields"], kind, pod),
                Images = string.Join(' ', PodTemplate.ContainersOf(pod).Select(static one => one.Text("image"))),
                RestartedAt = (template["metadata"]?["annotations"]).Text("kubectl.kubernetes.io/restartedAt"),
            };
            workload = ManifestRules.Apply(workload, metadata);
            return kind.History is null ? workload : workload.WithProgressOf(item);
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
            ["apiVersion"] = Kind.Group is null ? "v1" : $"{Kind.Group}/v1",
            ["kind"] = Kind.Name,
            ["name"] = Name,
            ["uid"] = Uid,
        };

    private Workload WithProgressOf(JsonNode item)
    {
        var (spec, status) = (item["spec"]!, item["status"]);
        var isDaemonSet = Kind == WorkloadKind.DaemonSet;
        var wanted = isDaemonSet ? status.Number("desiredNumberScheduled") : spec.Number("replicas");
        var present = status.Number(isDaemonSet ? "currentNumberScheduled" : "replicas");
        var updated = status.Number(isDaemonSet ? "updatedNumberScheduled" : "updatedReplicas");
        var available = status.Number(isDaemonSet ? "numberAvailable" : "availableReplicas");
        var isObserved = status.Number("observedGeneration") >= item["metadata"].Number("generation");
        var strategy = spec["updateStrategy"];
        return this with
        {
            Replicas = wanted,
            Rolls =
                wanted > 0
                && (bool?)spec["paused"] != true
                && strategy.Text("type") != "OnDelete"
                && (strategy?["rollingUpdate"]).Number("partition") == 0,
            IsObserved = isObserved,
            IsRolledOut = isObserved && present == wanted && updated == wanted && available == wanted,
            LacksRoom = status.Items("conditions").Any(static one => one.Text("type") == "ReplicaFailure"),
        };
    }
}
