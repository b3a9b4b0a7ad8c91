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
    [InlineData("concord/state", """{"format":2}""")]
    public void A_wrong_annotation_is_named(string key, string value) =>
        Assert.StartsWith($"The annotation {key} is", With(key, value).Problem, StringComparison.Ordinal);

    [Fact]
    public void A_reference_replaces_only_an_earlier_one_in_the_chosen_containers()
    {
        var variables = new SecretReference("web-concord-0123456789ab");
        var file = new SecretReference("web-concord-ba9876543210", "/app/settings.json");
        var original = JsonNode.Parse(Spec)!;

        var withFile = file.Into(variables.Into(original, ["main"]), ["main"]);

        Assert.Equal(file, SecretReference.Of(withFile));
        Assert.Equal(variables, SecretReference.Of(variables.Into(withFile, ["main"])));
        withFile["containers"]![0]!.AsObject().Remove("volumeMounts");
        Assert.Equal($"{original["containers"]}", $"{withFile["containers"]}");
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
    [InlineData("Größe", 1, "cannot have the key")]
    [InlineData("Size", (1 << 20) + 1, "1 MiB")]
    public void Settings_that_fit_no_secret_are_rejected(string key, int length, string expected)
    {
        var settings = new SettingsSnapshot(new Dictionary<string, string> { [key] = new('x', length) }, "v", 1, 1, []);

        var error = Assert.Throws<CommandException>(() =>
            SettingsSecret.Of("name", With("concord/upper", "false"), settings, null, Assert.Fail)
        );

        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    private static Workload With(string key, string value)
    {
        var item = JsonNode.Parse($$"""{ "metadata": {}, "spec": { "template": { "spec": {{Spec}} } } }""")!;
        item["metadata"]!["annotations"] = new JsonObject { ["concord/config"] = "orders/prod", [key] = value };
        return Workload.Of(Workload.Deployment, item)!;
    }
}
