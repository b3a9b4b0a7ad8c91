using System.Text.Json.Nodes;
using Concord.Cli.Kubernetes;

namespace Concord.Tests.KubernetesSync;

public sealed class FixedSecretTests
{
    private const string Asks = """ "concord/config": "shop/prod", "concord/secret": "fixed" """;

    [Theory]
    [InlineData(Asks, "web")]
    [InlineData(Asks + """, "concord/uper": "true" """, "web")]
    [InlineData(""" "concord/confg": "shop/prod", "concord/secret": "fixed" """, "web")]
    [InlineData(""" "concord/config": "shop/prod", "concord/secert": "fixed" """, "web")]
    [InlineData(""" "concord/config": "shpo/prod", "concord/secret": "fixed" """, "web")]
    [InlineData(""" "concord/config": "shop/prod", "concord/secret": "other" """, "api")]
    [InlineData(""" "concord/config": "shop/prod" """, "api")]
    public void The_owner_keeps_it_until_it_gives_it_up(string annotations, string expected)
    {
        Workload[] workloads =
        [
            Of(WorkloadKind.Deployment, "api", Asks),
            Of(WorkloadKind.Deployment, "web", annotations),
            Of(WorkloadKind.Job, "hook", Asks),
        ];

        Assert.Equal(expected, OwnerAfter("web", workloads));
    }

    [Theory]
    [InlineData("hook")]
    [InlineData("deleted")]
    public void It_passes_from_a_job_or_a_deleted_owner_to_a_workload(string owner) =>
        Assert.Equal(
            "web",
            OwnerAfter(owner, [Of(WorkloadKind.Deployment, "web", Asks), Of(WorkloadKind.Job, "hook", Asks)])
        );

    [Theory]
    [InlineData("fixed", "/config", "The container main gets concord/file")]
    [InlineData("fixed", "/elsewhere", "The container main gets concord/file")]
    [InlineData("map", "/config/", "The annotation concord/file is")]
    [InlineData("empty", "/config/app.json", "The annotation concord/file is")]
    public void A_file_that_a_pod_could_not_get_is_refused(string volume, string path, string expected) =>
        Assert.StartsWith(expected, WithFile(volume, path).Refusal, StringComparison.Ordinal);

    [Theory]
    [InlineData("empty", "/config")]
    [InlineData("map", "/conf")]
    public void A_file_is_referenced_from_the_start_and_an_init_container_gets_the_secret(string volume, string path)
    {
        var workload = WithFile(volume, path) with { Reference = SecretReference.None };
        var version = new SecretReference("web-concord-0123456789ab", "/config/app.json");
        var secrets = new Dictionary<string, StoredSecret> { [version.Secret] = new("", SecretReference.FileKey) };

        var plan = SecretPlan.Of(workload, new(new(version, 1)), [], secrets, ownsSecret: true);

        Assert.Equal(new(new(version, "app.json"), null), plan);
        secrets["fixed"] = new("", "app.json", Owner: "web", Source: version.Secret);
        Assert.Equal(new(null, version), SecretPlan.Of(workload, new(new(version, 1)), [], secrets, ownsSecret: true));
        var spec = workload.Template!.SpecWith(version, [], workload.Options!);
        Assert.Equal(
            [("main", "volumeMounts"), ("copy", "env")],
            PodTemplate.ReleaseReferencesOf(spec).Select(one => (one.Container, one.List))
        );
        Assert.Equal(version, SecretReference.Of(spec));
    }

    [Theory]
    [InlineData("""[{ "secretRef": { "name": "fixed" } }]""", false)]
    [InlineData(
        """[{ "configMapRef": { "name": "own" } }, { "secretRef": { "name": "fixed" }, "prefix": "DB_" }]""",
        false
    )]
    [InlineData("""[{ "secretRef": { "name": "fixed" } }, { "configMapRef": { "name": "own" } }]""", true)]
    public void A_staged_release_enters_it_only_if_release_references_cannot_stand_for_it(string sources, bool enters)
    {
        var pod = $$"""{ "containers": [{ "name": "main", "envFrom": {{sources}} }] }""";
        var (stable, staged) = (new SecretReference("v1"), new SecretReference("v2"));
        var workload = Of(WorkloadKind.Deployment, "web", Asks, pod) with { Reference = stable, Rolls = true };
        var secrets = new Dictionary<string, StoredSecret>
        {
            ["v1"] = new("", "A"),
            ["v2"] = new("", "A"),
            ["fixed"] = new("", "A", "7", "web", "v1"),
        };

        var plan = SecretPlan.Of(workload, new(new(staged, 2, true), Good: stable), [], secrets, ownsSecret: true);

        Assert.Equal(enters ? new(new(staged, "A", "7"), null) : new SecretPlan(null, staged), plan);
    }

    private static string OwnerAfter(string present, Workload[] workloads)
    {
        var secrets = new Dictionary<string, StoredSecret> { ["fixed"] = new("", "", Owner: present) };
        return NamespaceContent.ClaimsOf(workloads, secrets, NamespaceGrant.Parse("shop=shop"))["fixed"].First().Name;
    }

    private static Workload WithFile(string volume, string path) =>
        Of(
            WorkloadKind.Deployment,
            "web",
            Asks + """, "concord/file": "/config/app.json", "concord/containers": "main" """,
            $$"""
            { "volumes": [{ "name": "fixed", "secret": { "secretName": "fixed" } }, { "name": "map", "configMap": {} },
                { "name": "empty", "emptyDir": {} }],
              "initContainers": [{ "name": "copy", "volumeMounts": [{ "name": "fixed", "mountPath": "/first" }] }],
              "containers": [{ "name": "main", "volumeMounts": [{ "name": "{{volume}}", "mountPath": "{{path}}" }] }] }
            """
        );

    private static Workload Of(WorkloadKind kind, string name, string annotations, string pod = "{}")
    {
        var json = $$"""
            { "metadata": { "name": "{{name}}", "uid": "{{name}}", "annotations": { {{annotations}} } },
              "spec": { "template": { "spec": {{pod}} } } }
            """;
        return Workload.Of(kind, JsonNode.Parse(json)!)!;
    }
}
