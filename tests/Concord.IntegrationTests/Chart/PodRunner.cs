using System.Text.Json.Nodes;
using Concord.IntegrationTests.Faults;

namespace Concord.IntegrationTests.Chart;

/// <summary>
/// Stands in for the kubelet: runs the pod templates in the API server as processes. Each has its own network, and a
/// hosts file instead of DNS. Volumes are folders, so their paths in arguments and settings get a prefix.
/// </summary>
internal sealed class PodRunner : IAsyncDisposable
{
    public const int Gateway = 5;
    public const int Agent = 6;

    private readonly ControlPlane _kubernetes;
    private readonly NetworkNamespaces _network;
    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Dictionary<int, (TestProcess Process, JsonNode Container)> _pods = [];

    /// <param name="network">Five members, the gateway and the agent. A pod's number is its place there.</param>
    public PodRunner(ControlPlane kubernetes, NetworkNamespaces network)
    {
        (_kubernetes, _network) = (kubernetes, network);
        File.WriteAllLines(
            _folder["hosts"],
            Enumerable.Range(0, Gateway).Select(pod => $"{AddressOf(pod)} {HostOf(pod)}")
        );
    }

    public TestProcess this[int pod] => _pods[pod].Process;

    /// <summary>The volume of the claim that all pods share.</summary>
    public string Shared => _folder["shared"];

    public static string HostOf(int pod) => $"concord-{pod}.concord-members.default.svc.cluster.local";

    public string AddressOf(int pod) => _network.Site(pod).Host;

    public JsonNode IdentityOf(int pod) => JsonNode.Parse(File.ReadAllText(_folder[$"{pod}/data/server/member.json"]))!;

    public async Task StartAsync(params int[] pods)
    {
        await KillAsync(pods);
        foreach (var pod in pods)
        {
            var (workload, program) = pod switch
            {
                Gateway => ("deployments/concord-gateway", Built.Gateway),
                Agent => ("daemonsets/concord-agent", Built.Agent),
                _ => ("statefulsets/concord", Built.Server),
            };
            await StartAsync(
                pod,
                program,
                (await _kubernetes.GetAsync(workload, "apps"))["spec"]!["template"]!["spec"]!
            );
        }
    }

    public async Task ReadyAsync(params int[] pods)
    {
        foreach (var pod in pods)
        {
            var (process, container) = _pods[pod];
            foreach (var kind in new[] { "livenessProbe", "readinessProbe" })
            {
                var probe = container[kind]!["httpGet"]!;
                var port = Named(container["ports"], probe["port"])!["containerPort"];
                await Probe.UntilOkAsync(_http, $"http://{AddressOf(pod)}:{port}{probe["path"]}", process);
            }
        }
    }

    public Task ServesAsync(int pod, int port, string path) =>
        Probe.UntilOkAsync(_http, $"http://{AddressOf(pod)}:{port}{path}", this[pod]);

    public Task<string> LoggedAsync(int pod, string text) =>
        this[pod].WaitForLineAsync(line => line.Contains(text, StringComparison.Ordinal));

    public async Task KillAsync(params int[] pods)
    {
        foreach (var pod in pods)
        {
            if (_pods.Remove(pod, out var running))
            {
                await running.Process.DisposeAsync();
            }
        }
    }

    public async Task LoseVolumesAsync(params int[] pods)
    {
        await KillAsync(pods);
        Array.ForEach(pods, pod => Directory.Delete(_folder[$"{pod}/data"], recursive: true));
    }

    /// <summary>Runs the command line on the agent's node, against one member.</summary>
    public async Task<(int ExitCode, string Output)> ConcordAsync(int member, string user, string command)
    {
        await File.WriteAllTextAsync(_folder["ca.crt"], await _kubernetes.SecretAsync("concord-tls", "ca.crt"));
        var variables = new Dictionary<string, string>
        {
            ["CONCORD_ENDPOINTS"] = $"https://{HostOf(member)}:2379",
            ["CONCORD_CACERT"] = _folder["ca.crt"],
            ["CONCORD_USER"] = user,
        };
        await using var process = Run(Agent, [Built.CommandLine, .. command.Split(' '), "--timeout=60s"], variables);
        await process.WaitForExitAsync();
        return (process.ExitCode, process.Output);
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync([.. _pods.Keys]);
        _http.Dispose();
        _folder.Dispose();
    }

    private async Task StartAsync(int pod, string program, JsonNode spec)
    {
        var container = spec["containers"]![0]!;
        Assert.StartsWith($"{Path.GetFileName(program)}:", $"{container["image"]}", StringComparison.Ordinal);
        var variables = Items(container["env"])
            .ToDictionary(
                one => $"{one["name"]}",
                one =>
                    (string?)one["valueFrom"]?["fieldRef"]!["fieldPath"] switch
                    {
                        "metadata.name" => $"concord-{pod}",
                        "spec.nodeName" => $"node-{pod}",
                        "status.podIP" => AddressOf(pod),
                        _ => (string)one["value"]!,
                    }
            );
        var replacements = variables.ToDictionary(one => $"$({one.Key})", one => one.Value);
        foreach (var mount in Items(container["volumeMounts"]).Where(one => $"{one["mountPath"]}" != "/tmp"))
        {
            var isShared = Named(spec["volumes"], mount["name"])?["persistentVolumeClaim"] is not null;
            var folder = Directory.CreateDirectory(isShared ? Shared : _folder[$"{pod}/{mount["name"]}"]);
            replacements.Add($"{mount["mountPath"]}", folder.FullName);
        }

        foreach (var volume in Items(spec["volumes"]))
        {
            await foreach (var (name, text) in FilesAsync(volume))
            {
                await File.WriteAllTextAsync(_folder[$"{pod}/{volume["name"]}/{name}"], Expand(text));
            }
        }

        string[] command = [program, .. Items(container["args"]).Select(one => Expand($"{one}"))];
        _pods.Add(
            pod,
            (Run(pod, command, variables.ToDictionary(one => one.Key, one => Expand(one.Value))), container)
        );

        string Expand(string text) =>
            replacements.Aggregate(text, (all, one) => all.Replace(one.Key, one.Value, StringComparison.Ordinal));
    }

    private async IAsyncEnumerable<(string Name, string Text)> FilesAsync(JsonNode volume)
    {
        foreach (var source in Items(volume["projected"]?["sources"]))
        {
            foreach (var item in Items(source["secret"]?["items"]))
            {
                yield return (
                    $"{item["path"]}",
                    await _kubernetes.SecretAsync($"{source["secret"]!["name"]}", $"{item["key"]}")
                );
            }

            if (source["configMap"] is { } map)
            {
                foreach (
                    var (name, text) in (await _kubernetes.GetAsync($"configmaps/{map["name"]}"))["data"]!.AsObject()
                )
                {
                    yield return (name, $"{text}");
                }
            }
        }
    }

    private TestProcess Run(int pod, string[] command, Dictionary<string, string> variables)
    {
        const string WithHosts = "mount --bind \"$0\" /etc/hosts && exec \"$@\"";
        return TestProcess.Start(
            "unshare",
            ["--mount", "sh", "-c", WithHosts, _folder["hosts"], .. _network.Site(pod).Prefix, .. command],
            variables
        );
    }

    private static IEnumerable<JsonNode> Items(JsonNode? list) => list?.AsArray().OfType<JsonNode>() ?? [];

    private static JsonNode? Named(JsonNode? list, JsonNode? name) =>
        Items(list).SingleOrDefault(one => JsonNode.DeepEquals(one["name"], name));
}
