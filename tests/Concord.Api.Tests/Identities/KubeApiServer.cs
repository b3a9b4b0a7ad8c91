using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Concord.Tests.Auth;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Concord.Tests.Redis;

namespace Concord.Tests.MachineAccess;

/// <summary>A real kube-apiserver on loopback. A Concord server of its own is its etcd.</summary>
internal sealed class KubeApiServer : IAsyncDisposable
{
    private const string Program = "kube-apiserver";
    private const string Accounts = "api/v1/namespaces/default/serviceaccounts";
    private const string Keys = "openid/v1/jwks";

    private readonly ConcurrentQueue<string?> _log = new();
    private readonly AuthServer _etcd;
    private readonly Process _process;
    private readonly HttpClient _admin;
    private readonly HttpClient _anonymous;

    private KubeApiServer(AuthServer etcd)
    {
        _etcd = etcd;
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(System.Net.IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddDays(-1),
            DateTimeOffset.UtcNow.AddDays(1)
        );
        Authority = certificate.ExportCertificatePem();
        var keyFile = Write("key.pem", key.ExportRSAPrivateKeyPem());
        string[] arguments =
        [
            $"--etcd-servers={etcd.Url}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            $"--secure-port={new Uri(Url).Port}",
            $"--tls-cert-file={Write("cert.pem", Authority)}",
            $"--tls-private-key-file={keyFile}",
            $"--service-account-issuer={Url}",
            $"--service-account-key-file={keyFile}",
            $"--service-account-signing-key-file={keyFile}",
            $"--token-auth-file={Write("users.csv", "admin,admin,1,system:masters")}",
            "--authorization-mode=RBAC",
        ];
        _process = Process.Start(new ProcessStartInfo(Program, arguments) { RedirectStandardError = true })!;
        _process.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data);
        _process.BeginErrorReadLine();
        (_admin, _anonymous) = (Connect(), Connect());
        _admin.DefaultRequestHeaders.Authorization = new("Bearer", "admin");
    }

    public string Url { get; } = $"https://127.0.0.1:{ReservedPorts.Next()}";

    public string Authority { get; }

    public static async Task<KubeApiServer> StartAsync()
    {
        Tier.AssertMayStart(Program);
        Assert.SkipUnless(Programs.Has(Program), $"{Program} not found on the path; conda-forge has it");
        return new(await AuthServer.StartAsync());
    }

    /// <summary>Creates a service account, and gets a token as the kubelet does for a pod.</summary>
    public async Task<string> TokenAsync(string account, string audience)
    {
        await UntilServedAsync(_admin, "api/v1/namespaces/default");
        await PostAsync(Accounts, $$"""{ "metadata": { "name": "{{account}}" } }""");
        var issued = await PostAsync(
            $"{Accounts}/{account}/token",
            $$"""{ "spec": { "audiences": ["{{audience}}"] } }"""
        );
        return (string)issued["status"]!["token"]!;
    }

    public Task<string> KeysAsync() => _admin.GetStringAsync(Keys);

    public async Task AllowDiscoveryAsync()
    {
        await PostAsync(
            "apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
            """
            {
              "metadata": { "name": "discovery" },
              "roleRef": { "kind": "ClusterRole", "name": "system:service-account-issuer-discovery" },
              "subjects": [{ "kind": "Group", "name": "system:unauthenticated" }]
            }
            """
        );
        await UntilServedAsync(_anonymous, Keys);
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _admin.Dispose();
        _anonymous.Dispose();
        await _etcd.DisposeAsync();
    }

    private Task UntilServedAsync(HttpClient http, string path) =>
        Wait.UntilAsync(
            async () =>
            {
                Assert.False(_process.HasExited, string.Join('\n', _log.TakeLast(20)));
                try
                {
                    using var response = await http.GetAsync(path);
                    return response.IsSuccessStatusCode;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            $"{Program} serves {path}"
        );

    private async Task<JsonNode> PostAsync(string path, string json)
    {
        using var body = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await _admin.PostAsync(path, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    private HttpClient Connect()
    {
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPem(Authority);
        return new(new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = trust } })
        {
            BaseAddress = new(Url),
        };
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_etcd.Server.DataDirectory, name);
        File.WriteAllText(path, text);
        return path;
    }
}
