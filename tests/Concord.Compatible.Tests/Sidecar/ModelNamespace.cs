using System.Text;
using System.Text.Json.Nodes;
using Concord.Cli.Kubernetes;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Compatible;

/// <summary>A namespace with one Deployment of one replica. A pod crashes if one of its values is "bad".</summary>
internal sealed class ModelNamespace
{
    private static readonly Dictionary<string, string> OtherData = new() { ["B"] = "other" };

    private readonly Random _random;
    private readonly JsonNode _deployment;
    private readonly Dictionary<string, JsonNode> _secrets = [];
    private readonly List<Running> _pods = [];
    private JsonNode _manifest = new JsonObject();
    private int _version;

    public ModelNamespace(int seed)
    {
        (Seed, _random) = (seed, new(seed));
        _deployment = JsonNode.Parse(
            $$"""
            { "metadata": { "name": "web", "uid": "{{seed:D8}}",
                "annotations": { "concord/config": "orders/prod", "concord/secret": "{{RandomManifest.Fixed}}" },
                "managedFields": [{ "manager": "{{(_random.Next(8) == 0 ? "kustomize-controller" : "helm")}}" }] },
              "spec": { "replicas": 1, "template": { "spec": {} } } }
            """
        )!;
        if (_random.Next(6) == 0)
        {
            _deployment["metadata"]!["annotations"]!["concord/containers"] = "main";
        }

        Apply();
    }

    public int Seed { get; }

    public List<string> Events { get; } = [];

    public Workload Workload => Workload.Of(WorkloadKind.Deployment, JsonNode.Parse(_deployment.ToJsonString())!)!;

    private JsonNode Spec => _deployment["spec"]!["template"]!["spec"]!;

    public NamespaceContent ContentAt(TimeSpan now) =>
        new(
            _pods.Select(static one => Pod.Of(one.ToJson())!).ToLookup(static pod => pod.Owner),
            _secrets.ToDictionary(static one => one.Key, static one => StoredSecret.Of(one.Value)),
            new[] { Workload }.ToLookup(static _ => RandomManifest.Fixed),
            now
        );

    /// <summary>One second, in which the team may apply another manifest, and containers may start again.</summary>
    public void Tick(bool isCalm)
    {
        if (!isCalm && _random.Next(40) == 0)
        {
            Apply();
        }

        var kubelet = new Kubelet(name => name == RandomManifest.Other ? OtherData : DataOf(name));
        foreach (var pod in _pods.Where(pod => !pod.IsReady || _random.Next(3) == 0))
        {
            pod.Values = kubelet.Start(pod.Spec);
        }

        if (_pods.Find(pod => JsonNode.DeepEquals(pod.Spec, Spec)) is { } present)
        {
            _pods.RemoveAll(pod => pod != present && (present.IsReady || !pod.IsReady));
        }
        else
        {
            _pods.Add(new(Spec.DeepClone(), _manifest) { Values = kubelet.Start(Spec) });
        }

        Changed();
    }

    /// <summary>Each running pod must have what its plain manifest gets with these in the fixed Secret.</summary>
    public void AssertPodsHave(Dictionary<string, string> settings)
    {
        var kubelet = new Kubelet(name => name == RandomManifest.Fixed ? settings : OtherData);
        foreach (var pod in _pods.Where(static pod => pod.Values is not null))
        {
            var expected = string.Join(' ', kubelet.Start(pod.Manifest) ?? []);
            var actual = string.Join(
                ' ',
                pod.Values!.Where(static one => !one.Key.EndsWith(" SETTINGS_FROM_CONCORD", StringComparison.Ordinal))
            );
            Assert.True(expected == actual, $"Seed {Seed}:\n{expected}\nbut\n{actual}\nin {pod.Spec.ToJsonString()}");
        }
    }

    public async Task AnswerAsync(HttpContext http)
    {
        var (method, path) = (http.Request.Method, http.Request.Path.Value!.Split('/'));
        var body = method == "GET" ? null : await JsonNode.ParseAsync(http.Request.Body);
        JsonNode answer = new JsonObject();
        switch (method)
        {
            case "GET" when path[^1] == "secrets":
                var name = http.Request.Query["fieldSelector"].ToString().Split('=')[1];
                answer["items"] = new JsonArray(_secrets.GetValueOrDefault(name)?.DeepClone());
                break;
            case "POST" when path[^1] == "events":
                Events.Add((string)body!["message"]!);
                break;
            case "POST" or "PUT":
                Store(body!);
                break;
            case "DELETE":
                _secrets.Remove(path[^1]);
                break;
            case "PATCH":
                Merge(_deployment, body!.AsObject());
                Changed();
                break;
        }

        await http.Response.WriteAsync(answer.ToJsonString());
    }

    private static void Merge(JsonNode target, JsonObject patch)
    {
        foreach (var (field, value) in patch)
        {
            if (value is JsonObject inner && target[field] is JsonObject present)
            {
                Merge(present, inner);
            }
            else
            {
                target[field] = value?.DeepClone();
            }
        }
    }

    private static IEnumerable<JsonNode> ContainersOf(JsonNode spec) =>
        spec.Items("initContainers").Concat(spec.Items("containers"));

    /// <summary>As Kubernetes does, it keeps the <c>env</c> entries that neither manifest has.</summary>
    private void Apply()
    {
        var manifest = new RandomManifest(_random).Next();
        var spec = manifest.DeepClone();
        foreach (var (next, live, last) in ContainersOf(spec).Zip(ContainersOf(Spec), ContainersOf(_manifest)))
        {
            var own = next.Items("env").Concat(last.Items("env")).Select(static one => one.Text("name")).ToList();
            foreach (var reference in live.Items("env").Where(one => !own.Contains(one.Text("name"))))
            {
                next["env"]!.AsArray().Add(reference.DeepClone());
            }
        }

        (_manifest, _deployment["spec"]!["template"]!["spec"]) = (manifest, spec);
        Changed();
    }

    private void Changed()
    {
        _deployment["metadata"]!["resourceVersion"] = $"{++_version}";
        _deployment["status"] = new JsonObject
        {
            ["replicas"] = _pods.Count,
            ["updatedReplicas"] = _pods.Count(pod => JsonNode.DeepEquals(pod.Spec, Spec)),
            ["availableReplicas"] = _pods.Count(static pod => pod.IsReady),
        };
    }

    private void Store(JsonNode secret)
    {
        secret["data"] ??= new JsonObject();
        foreach (var (key, value) in secret["stringData"]?.AsObject() ?? [])
        {
            secret["data"]![key] = Convert.ToBase64String(Encoding.UTF8.GetBytes((string)value!));
        }

        secret["metadata"]!["resourceVersion"] = $"{++_version}";
        _secrets[secret["metadata"].Text("name")] = secret;
    }

    private Dictionary<string, string>? DataOf(string secret) =>
        _secrets
            .GetValueOrDefault(secret)
            ?["data"]!.AsObject()
            .ToDictionary(
                static one => one.Key,
                static one => Encoding.UTF8.GetString(Convert.FromBase64String((string)one.Value!))
            );

    private sealed record Running(JsonNode Spec, JsonNode Manifest)
    {
        /// <summary>Null while it cannot start.</summary>
        public SortedDictionary<string, string>? Values { get; set; }

        public bool IsReady => Values?.ContainsValue("bad") == false;

        public JsonNode ToJson() =>
            JsonNode.Parse(
                $$"""
                { "metadata": { "ownerReferences": [{ "kind": "ReplicaSet", "name": "web-1", "controller": true }] },
                  "spec": {{Spec.ToJsonString()}},
                  "status": { "conditions": [{ "type": "Ready", "status": "{{IsReady}}" }],
                    "containerStatuses": [{ "ready": {{(IsReady ? "true" : "false")}},
                      "restartCount": {{(Values is null ? 0 : 2)}}, "state": { "terminated": {} } }] } }
                """
            )!;
    }
}
