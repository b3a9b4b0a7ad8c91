using System.Text.Json.Nodes;
using Concord.Cli;
using Concord.Cli.Kubernetes;
using Concord.Client.Subscriptions;
using Concord.Tests.Cli;

namespace Concord.Tests.KubernetesSync;

public sealed class SyncInputTests
{
    private const string Spec = """
        { "containers": [{ "name": "main", "future": 1, "envFrom": [{ "secretRef": { "name": "own" } }] }, { "name": "proxy" }] }
        """;

    [Theory]
    [InlineData("--namespace Shop", "--namespace is 'Shop'")]
    [InlineData("--namespace shop=", "--namespace is 'shop='")]
    [InlineData("--namespace shop=a/b/c", "--namespace is 'shop=a/b/c'")]
    [InlineData("--namespace shop --namespace shop=a", "shop twice")]
    [InlineData("--namespace shop --lease name", "NAMESPACE/NAME")]
    [InlineData("--namespace shop --api-server nonsense", "--api-server is 'nonsense'")]
    [InlineData("--namespace shop --listen-metrics 8081", "--listen-metrics is '8081'")]
    [InlineData("--namespace shop --listen-metrics host:1", "--listen-metrics is 'host:1'")]
    [InlineData("--namespace shop --service-account-dir account", "--api-server is missing")]
    public async Task A_wrong_option_is_explained(string options, string expected)
    {
        var run = await new CliStart { Endpoint = "http://127.0.0.1:1" }.RunAsync(
            $"sync kubernetes {options}".Split(' ')
        );

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("orders", "prod", true)]
    [InlineData("orders", "dev", false)]
    [InlineData("billing", "dev", true)]
    [InlineData("billing-eu", "dev", false)]
    public void A_mapping_allows_only_what_it_names(string application, string environment, bool isAllowed) =>
        Assert.Equal(isAllowed, NamespaceGrant.Parse("shop=orders/prod,billing").Allows(new(application, environment)));

    [Theory]
    [InlineData("concord/config", "orders")]
    [InlineData("concord/file", "settings.json")]
    [InlineData("concord/file", "/settings.ini")]
    [InlineData("concord/upper", "yes")]
    [InlineData("concord/uper", "true")]
    [InlineData("concord/containers", "main,other")]
    [InlineData("concord/deadline-seconds", "5m")]
    [InlineData("concord/state", """{"wanted":{}}""")]
    [InlineData("concord/state", """{"format":3}""")]
    [InlineData("concord/secret", "Settings")]
    [InlineData("concord/secret", "web-concord-0123456789ab")]
    public void A_wrong_annotation_is_named(string key, string value) =>
        Assert.StartsWith($"The annotation {key} is", With(key, value).Problem, StringComparison.Ordinal);

    [Fact]
    public void A_job_must_name_a_secret()
    {
        var job = JsonNode.Parse("""{ "metadata": { "annotations": { "concord/config": "orders/prod" } } }""")!;

        var problem = Workload.Of(WorkloadKind.Job, job)!.Problem;

        Assert.StartsWith("The annotation concord/secret is missing", problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, 0, "env", 1)]
    [InlineData(null, 500, "env", 500)]
    [InlineData(null, PodTemplate.VariablesMax + 1, "envFrom", 1)]
    [InlineData("/app/settings.json", 1, "volumeMounts", 1)]
    public void Release_references_reach_only_the_chosen_containers_and_leave_the_manifest_alone(
        string? file,
        int count,
        string list,
        int references
    )
    {
        var workload = With("concord/containers", "main");
        var reference = new SecretReference("web-concord-0123456789ab", file);
        string[] keys = [.. Enumerable.Range(0, count).Select(at => $"Section__Key{at}")];

        var spec = workload.Template!.SpecWith(reference, keys, workload.Options!);

        var referenced = PodTemplate.Of(new JsonObject { ["spec"] = spec });
        Assert.Equal(
            Enumerable.Repeat(("main", list), references),
            PodTemplate.ReleaseReferencesOf(spec).Select(one => (one.Container, one.List))
        );
        Assert.Equal((workload.Template.Manifest, reference), (referenced.Manifest, referenced.Referenced));
        Assert.True(referenced.IsComplete(keys, workload.Options!));
        Assert.False(referenced.IsComplete(keys, workload.Options! with { Containers = [] }));
        Assert.InRange(spec.ToJsonString().Length, 0, 64 << 10);
    }

    [Theory]
    [InlineData("http://$(Host)/", false)]
    [InlineData("http://$(Other)/", true)]
    [InlineData("Host", true)]
    public void Release_references_are_written_again_if_an_apply_puts_a_reference_before_them(
        string value,
        bool isComplete
    )
    {
        var workload = With("concord/containers", "main");
        var spec = workload.Template!.SpecWith(new("web-concord-0123456789ab"), ["Host"], workload.Options!);
        spec["containers"]![0]!["env"]!.AsArray().Insert(0, new JsonObject { ["name"] = "Url", ["value"] = value });

        var applied = PodTemplate.Of(new JsonObject { ["spec"] = spec });
        var repaired = applied.SpecWith(applied.Referenced, ["Host"], workload.Options!);

        Assert.Equal(isComplete, applied.IsComplete(["Host"], workload.Options!));
        Assert.Equal(["Host", "Url"], repaired["containers"]![0].Items("env").Select(one => one.Text("name")));
        Assert.True(PodTemplate.Of(new JsonObject { ["spec"] = repaired }).IsComplete(["Host"], workload.Options!));
    }

    [Fact]
    public void An_own_entry_is_named_and_loses_the_claim_of_its_former_release_reference()
    {
        var own = JsonNode.Parse("""{ "spec": { "containers": [{ "name": "main", "env": [{ "name": "A" }] }] } }""")!;
        var template = PodTemplate.Of(own);
        var options = With("concord/containers", "main").Options!;
        var pod = template.SpecWith(new("web-concord-0123456789ab"), ["A", "B"], options);
        var fields = JsonNode.Parse(
            """
            [{ "manager": "concord-sync", "fieldsV1": { "f:spec": { "f:template": { "f:spec": { "f:containers": {
              "k:{\"name\":\"main\"}": { "f:envFrom": {},
                "f:env": { "k:{\"name\":\"A\"}": {}, "k:{\"name\":\"B\"}": {} } } } } } } } }]
            """
        );

        var released = JsonNode.Parse(ManagedFields.Release(fields, WorkloadKind.Deployment, pod)!)!;

        var containers = released[0]!["fieldsV1"]!["f:spec"]!["f:template"]!["f:spec"]!["f:containers"]!;
        var claims = Assert.Single(containers[0]!.AsObject()).Value!.AsObject();
        Assert.Equal("""k:{"name":"B"}""", Assert.Single(claims).Key);
        Assert.Null(ManagedFields.Release(released, WorkloadKind.Deployment, pod));
        Assert.Equal(["A"], template.Hidden(["A", "B"], options));
    }

    [Theory]
    [InlineData("Deployment", true, true, true)]
    [InlineData("Deployment", true, false, false)]
    [InlineData("Deployment", false, true, false)]
    [InlineData("StatefulSet", true, true, false)]
    public void A_withdrawn_secret_stays_only_for_pods_that_may_need_it(string kind, bool rolls, bool staged, bool goes)
    {
        var workload = new Workload(WorkloadKind.All.Single(one => one.Name == kind), "web", "", "") { Rolls = rolls };
        var state = new SyncState(new(new("v2"), 2, staged))
        {
            Withdrawn = "v2",
            Good = new("v1"),
            Rejection = new("It crashes.", ""),
        };

        Assert.Equal(goes, WorkloadHistory.Deletable(workload, state, [new("p", "", "", "v2", true, false, "")]).Any());
        Assert.Equal(["v2"], WorkloadHistory.Deletable(workload, state, []));
    }

    [Fact]
    public void Pods_keep_their_secret_while_an_unproven_release_replaces_them()
    {
        var workload = new Workload(WorkloadKind.Deployment, "web", "", "") { Rolls = true };
        var state = new SyncState(new(new("v3"), 3, false)) { Withdrawn = "v2", Good = new("v1") };

        Assert.Empty(WorkloadHistory.Deletable(workload, state, [new("p", "", "", "v2", true, false, "")]));
    }

    [Theory]
    [InlineData("main", false)]
    [InlineData("proxy", true)]
    public void The_entry_of_0_4_stays_unless_it_shares_its_list(string container, bool stays)
    {
        var workload = With("concord/containers", container);
        var spec = workload.Template!.SpecWith(new("web-concord-0123456789ab"), keys: null, workload.Options!);

        var template = PodTemplate.Of(new JsonObject { ["spec"] = spec });
        Assert.Equal(stays, template.IsComplete(["A"], workload.Options!));
        Assert.Equal(stays, template.KeepsEnvFrom(workload.Options!));
        Assert.False(template.KeepsEnvFrom(workload.Options! with { Secret = "web-settings" }));
        Assert.False(workload.Template.KeepsEnvFrom(workload.Options!));
    }

    [Theory]
    [InlineData("helm", "env")]
    [InlineData("kustomize-controller", "envFrom")]
    public void A_manifest_of_flux_can_add_any_env_entry(string manager, string list)
    {
        var json = $$"""
            { "metadata": { "managedFields": [{ "manager": "{{manager}}" }],
                "annotations": { "concord/config": "orders/prod", "concord/containers": "proxy" } },
              "spec": { "template": { "spec": {{Spec}} } } }
            """;
        var workload = Workload.Of(WorkloadKind.Deployment, JsonNode.Parse(json)!)!;

        var spec = workload.Template!.SpecWith(new("web-concord-0123456789ab"), ["A"], workload.Options!);

        Assert.Equal((list, null), (Assert.Single(PodTemplate.ReleaseReferencesOf(spec)).List, workload.Refusal));
    }

    [Theory]
    [InlineData("""{"containers":[{"env":[],"args":[]}],"volumes":null}""", """{"containers":[{"args":[]}]}""")]
    [InlineData("""{"initContainers":[{"envFrom":null,"volumeMounts":[]}]}""", """{"initContainers":[{}]}""")]
    [InlineData("""{"containers":[{"env":[{"name":"A"}]}]}""", null)]
    [InlineData("""{"containers":7}""", null)]
    [InlineData("no JSON", null)]
    public void The_last_applied_manifest_loses_the_empty_lists_that_release_references_can_fill(
        string spec,
        string? expected
    )
    {
        var tidied = With(LastApplied.Annotation, Manifest(spec)).TidiedManifest;

        Assert.Equal(expected is null ? null : Manifest(expected), tidied);

        static string Manifest(string pod) => """{"spec":{"template":{"spec":""" + pod + "}}}";
    }

    [Theory]
    [InlineData(null, "", "False", true)]
    [InlineData("False", "", "True", true)]
    [InlineData("False", "ReadinessGatesNotReady", "True", false)]
    [InlineData("False", "ContainersNotReady", "False", false)]
    [InlineData("True", "", "True", false)]
    public void A_pod_on_a_dead_node_is_recognised(string? ready, string reason, string containers, bool lacksNode)
    {
        var json = $$"""
            { "metadata": {}, "spec": {}, "status": { "conditions": [
              { "type": "{{(
                ready is null ? "PodScheduled" : "Ready"
            )}}", "status": "{{ready}}", "reason": "{{reason}}" },
              { "type": "ContainersReady", "status": "{{containers}}" }] } }
            """;

        Assert.Equal(lacksNode, Pod.Of(JsonNode.Parse(json)!)!.LacksNode);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void The_second_failure_is_a_crash_and_its_reason_quotes_no_message(int restarts, bool crashes)
    {
        var json = $$"""
            { "metadata": {}, "spec": {}, "status": { "phase": "Pending", "initContainerStatuses": [{
              "name": "migrate", "restartCount": {{restarts}},
              "state": { "terminated": { "exitCode": 3, "reason": "Error", "message": "correct-horse" } } }] } }
            """;

        var pod = Pod.Of(JsonNode.Parse(json)!)!;

        Assert.Equal((crashes, "Pending; container migrate exited with 3 (Error)"), (pod.Crashes, pod.Reason));
    }

    [Theory]
    [InlineData("Größe", "x", 1, "cannot have the key")]
    [InlineData("Size", "x", 11, "1 MiB")]
    [InlineData("Password", "ref{file:/run/secrets/db}", 1, "'Password0' has a ref{…}")]
    [InlineData("LD_AUDIT", "x", 1, "the annotation concord/allow: LD_AUDIT")]
    public void Settings_that_fit_no_secret_are_rejected(string key, string value, int count, string expected)
    {
        var values = Enumerable.Range(0, count).ToDictionary(at => $"{key}{at}", _ => value.PadRight(100_000));
        var settings = new SettingsSnapshot(values, "v", 1, 1, []);

        var error = Assert.Throws<CommandException>(() =>
            SettingsSecret.Of("name", With("concord/upper", "false"), settings, null, Assert.Fail)
        );

        Assert.Contains(expected, error.Message + error.Remedy, StringComparison.Ordinal);
    }

    private static Workload With(string key, string value)
    {
        var item = JsonNode.Parse($$"""{ "metadata": {}, "spec": { "template": { "spec": {{Spec}} } } }""")!;
        item["metadata"]!["annotations"] = new JsonObject { ["concord/config"] = "orders/prod", [key] = value };
        return Workload.Of(WorkloadKind.Deployment, item)!;
    }
}
