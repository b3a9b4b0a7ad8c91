using Concord.Server.CommandLine;
using Concord.Settings;

namespace Concord.Tests.Compatible;

public sealed class ListenerTests(SecuredCluster cluster)
{
    [Theory]
    [InlineData("listen-consul-urls", "https://127.0.0.1:8501", "needs a certificate")]
    [InlineData("listen-eureka-urls", "http://127.0.0.1:8761/eureka", "nothing after it")]
    [InlineData("listen-dns-urls", "udp://127.0.0.1:8600", "dns://")]
    [InlineData("listen-dns-urls", "dns://127.0.0.1:0", "fixed port")]
    [InlineData("listen-nacos-urls", "http://127.0.0.1:65000", "lower port")]
    [InlineData("compatible-environment", "a b", "Use letters")]
    [InlineData("consul-config-format", "xml", "use keys")]
    [InlineData("nacos-health-check", "http", "use tcp or none")]
    public void A_wrong_flag_is_refused_with_the_remedy(string flag, string value, string remedy)
    {
        var problem = Assert.Single(Read(flag, value).Problems);

        Assert.Equal($"--{flag}", problem.Where);
        Assert.Contains(remedy, problem.What);
    }

    [Theory]
    [InlineData("listen-consul-urls", "http://0.0.0.0:8500", 2)]
    [InlineData("listen-consul-urls", "http://127.0.0.1:8500", 0)]
    [InlineData("listen-dns-urls", "dns://0.0.0.0:8600", 1)]
    public void An_open_address_gets_warnings(string flag, string value, int count) =>
        Assert.Equal(
            Enumerable.Repeat($"--{flag}", count),
            Exposure.Find(Read(flag, value).Options, isAccessChecked: false).Select(static one => one.Where)
        );

    [Fact]
    public async Task Foreign_web_pages_are_refused_by_every_API()
    {
        var host = await cluster.Host;
        foreach (var api in (string[])["spring", "eureka", "consul", "nacos", "apollo"])
        {
            (await host.SendAsync(api, "GET /", headers: ("Origin", "http://other.test"))).Is(403, "--cors");
        }
    }

    [Fact]
    public async Task An_https_address_has_the_certificate_of_the_server()
    {
        await using var host = await AdapterHost.StartAsync(configure: static options =>
            options with
            {
                ClientTls = options.ClientTls with { AutoTls = true },
                Compatible = new() { ConsulUrls = [new("https://127.0.0.1:0")] },
            }
        );
        var files = Directory.GetFiles(
            Path.Combine(host.Server().DataDirectory, "tls"),
            "*",
            SearchOption.AllDirectories
        );
        using var http = new HttpClient(
            new HttpClientHandler
            {
                UseProxy = false,
                ServerCertificateCustomValidationCallback = (_, certificate, _, _) =>
                    files.Any(file => File.ReadAllText(file).Contains(certificate!.ExportCertificatePem())),
            }
        );

        Assert.Equal("{}", await http.GetStringAsync(new Uri(host.Url("consul"), "/v1/catalog/services")));
    }

    private static (ServerOptions Options, IReadOnlyList<OptionProblem> Problems) Read(string flag, string value) =>
        ServerOptionsReader.Read(new Dictionary<string, string> { [flag] = value }, static _ => null);
}
