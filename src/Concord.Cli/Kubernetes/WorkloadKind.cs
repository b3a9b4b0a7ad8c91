namespace Concord.Cli.Kubernetes;

/// <summary>A kind of object that can ask for settings.</summary>
/// <param name="TemplatePath">Where its pod template is. Null if it has none that can be changed.</param>
/// <param name="History">The resource with its revisions. Null if it does not replace its pods.</param>
internal sealed record WorkloadKind(string Name, string? Group, string[]? TemplatePath = null, string? History = null)
{
    public static readonly WorkloadKind Deployment = new("Deployment", "apps", ["spec", "template"], "replicasets");
    public static readonly WorkloadKind StatefulSet = Deployment with
    {
        Name = "StatefulSet",
        History = "controllerrevisions",
    };
    public static readonly WorkloadKind DaemonSet = StatefulSet with { Name = "DaemonSet" };
    public static readonly WorkloadKind Job = new("Job", "batch");

    /// <summary>A ServiceAccount stands for pods of any other kind. The order is that of claims to a Secret.</summary>
    public static readonly WorkloadKind[] All =
    [
        Deployment,
        StatefulSet,
        DaemonSet,
        new("CronJob", "batch", ["spec", "jobTemplate", "spec", "template"]),
        new("ServiceAccount", null),
        Job,
    ];

    public string Resource => $"{Name.ToLowerInvariant()}s";

    /// <summary>The sync's Role need not allow it.</summary>
    public bool IsOptional => this != Deployment && this != StatefulSet;
}
