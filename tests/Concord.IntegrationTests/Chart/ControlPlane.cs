using System.Net;
using System.Net.Http.Json;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Concord.Tests.Mirrors;
using Concord.Tests.Redis;
using Concord.Tests.Rules;
using Concord.Tests.Tls;

namespace Concord.IntegrationTests.Chart;

/// <summary>A real kube-apiserver on loopback, without controllers, and helm for one release in it.</summary>
internal sealed class ControlPlane : IAsyncDisposable
{
    private readonly TemporaryFolder _folder;
    private readonly TestAuthority _authority = new();
    private readonly ServerProcess _etcd;
    private readonly TestProcess _server;
    private readonly HttpClient _http;

    private ControlPlane(TemporaryFolder folder, ServerProcess etcd)
    {
        (_folder, _etcd) = (folder, etcd);
        var url = new Uri($"https://127.0.0.1:{ReservedPorts.Next()}");
        var certificate = _authority.Issue("kubernetes");
        File.WriteAllText(folder["users"], "admin,admin,1,system:masters");
        File.WriteAllText(
            folder["kubeconfig"],
            $$"""
            clusters: [{ name: test, cluster: { server: "{{url}}", certificate-authority: "{{_authority.File}}" } }]
            users: [{ name: test, user: { token: admin } }]
            contexts: [{ name: test, context: { cluster: test, user: test, namespace: default } }]
            current-context: test
            """
        );
        _server = TestProcess.Start(
            "kube-apiserver",
            [
                $"--etcd-servers={etcd.Address}",
                "--bind-address=127.0.0.1",
                "--advertise-address=127.0.0.1",
                "--endpoint-reconciler-type=none",
                $"--secure-port={url.Port}",
                $"--tls-cert-file={certificate.File}",
                $"--tls-private-key-file={certificate.KeyFile}",
                $"--service-account-issuer={url}",
                $"--service-account-key-file={certificate.File}",
                $"--service-account-signing-key-file={certificate.KeyFile}",
                $"--token-auth-file={folder["users"]}",
            ]
        );
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(_authority.File);
        _http = new(new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = trust } })
        {
            BaseAddress = url,
            DefaultRequestHeaders = { Authorization = new("Bearer", "admin") },
        };
    }

    public static async Task<ControlPlane> StartAsync()
    {
        Assert.SkipUnless(Programs.Has("helm") && Programs.Has("kube-apiserver"), "needs helm and kube-apiserver");
        var folder = new TemporaryFolder();
        return new(folder, await ServerProcess.StartAsync(folder["etcd"]));
    }

    public Task ReadyAsync() => Probe.UntilOkAsync(_http, "readyz", _server);

    /// <param name="command">Such as <c>template</c>, with its options.</param>
    public Task<(int ExitCode, string Output)> HelmAsync(string command, params string[] values) =>
        TestProcess.RunAsync(
            "helm",
            [
                .. command.Split(' '),
                "concord",
                Repository.PathOf("deploy/helm/concord"),
                $"--kubeconfig={_folder["kubeconfig"]}",
                .. values.Select(value => $"--set={value}"),
            ],
            new Dictionary<string, string> { ["HOME"] = _folder.Path }
        );

    public async Task UpgradeAsync(params string[] values)
    {
        var (exitCode, output) = await HelmAsync("upgrade --install --reuse-values", values);
        Assert.True(exitCode == 0 && !output.Contains("unknown field", StringComparison.Ordinal), output);
    }

    public static string PathOf(string resource, string? group = null) =>
        $"{(group is null ? "api" : $"apis/{group}")}/v1/namespaces/default/{resource}";

    /// <param name="resource">Such as <c>secrets/concord-tls</c>.</param>
    public async Task<JsonNode> GetAsync(string resource, string? group = null) =>
        (await _http.GetFromJsonAsync<JsonNode>(PathOf(resource, group)))!;

    public async Task<string> SecretAsync(string name, string key) =>
        Encoding.UTF8.GetString(Convert.FromBase64String((string)(await GetAsync($"secrets/{name}"))["data"]![key]!));

    /// <summary>Does what <c>kubectl apply --server-side --force-conflicts</c> does.</summary>
    public async Task<string> ApplyAsync(string path, string yaml, HttpStatusCode expected)
    {
        using var body = new StringContent(yaml, Encoding.UTF8, "application/apply-patch+yaml");
        using var response = await _http.PatchAsync($"{path}?fieldManager=test&force=true", body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == expected, text);
        return text;
    }

    /// <summary>Defines a resource of the Prometheus Operator, without its schema.</summary>
    public async Task DefineAsync(string kind, string plural)
    {
        await ApplyAsync(
            $"apis/apiextensions.k8s.io/v1/customresourcedefinitions/{plural}.monitoring.coreos.com",
            $$"""
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata: { name: {{plural}}.monitoring.coreos.com }
            spec:
              group: monitoring.coreos.com
              scope: Namespaced
              names: { kind: {{kind}}, plural: {{plural}} }
              versions:
                - name: v1
                  served: true
                  storage: true
                  schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
            """,
            HttpStatusCode.Created
        );
        await Probe.UntilOkAsync(_http, PathOf(plural, "monitoring.coreos.com"), _server);
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _server.DisposeAsync();
        await _etcd.DisposeAsync();
        _authority.Dispose();
        _folder.Dispose();
    }
}
