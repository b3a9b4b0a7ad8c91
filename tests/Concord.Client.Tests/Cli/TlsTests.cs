using Concord.Tests.Tls;

namespace Concord.Tests.Cli;

public sealed class TlsTests : IDisposable
{
    private readonly TestAuthority _authority = new();

    public void Dispose() => _authority.Dispose();

    [Fact]
    public async Task Certificates_come_from_flags_or_the_environment_and_make_servers_without_a_scheme_https()
    {
        await using var server = await StartAsync();
        var issued = _authority.Issue("ada");
        var start = new CliStart { Endpoint = server.Url.Authority };
        var flags = await start.RunAsync(
            "kv",
            "put",
            "a",
            "1",
            "--cacert",
            _authority.File,
            "--cert",
            issued.File,
            "--key",
            issued.KeyFile
        );
        Assert.Equal((0, ""), (flags.ExitCode, flags.Error));

        var environment = start with
        {
            Variables = new Dictionary<string, string>
            {
                ["CONCORD_CACERT"] = _authority.File,
                ["CONCORD_CERT"] = issued.File,
                ["CONCORD_KEY"] = issued.KeyFile,
            },
        };
        Assert.Equal("1", (await environment.RunAsync("kv", "get", "a", "-o", "value")).Out.TrimEnd());
    }

    [Fact]
    public async Task Commands_that_can_name_a_key_in_a_store_take_the_key_of_a_certificate_too()
    {
        await using var server = await StartAsync();
        var issued = _authority.Issue("ada");
        var start = new CliStart { Endpoint = server.Url.Authority };
        string[] tls = ["--cacert", _authority.File, "--cert", issued.File, "--key", issued.KeyFile];
        var file = Path.Combine(_authority.Folder, "application.json");
        await File.WriteAllTextAsync(file, """{ "a": 1 }""");

        await RunAsync("config", "import", file, "orders/prod");
        await RunAsync("config", "publish", "orders/prod", "-m", "First");
        await RunAsync("config", "put", "orders/prod", "b:=2", "c:=\"3\"", "kept=4");
        var some = await RunAsync("config", "publish", "-m", "Some", "--key", "b", "orders/prod", "c");
        Assert.Contains("2 added", some, StringComparison.Ordinal);
        await RunAsync("mirror", "add", "redis://127.0.0.1:1", "--app", "orders", "--env", "prod");

        Assert.DoesNotContain(issued.KeyFile, await RunAsync("mirror", "list", "-o", "json"), StringComparison.Ordinal);

        async Task<string> RunAsync(params string[] words)
        {
            var run = await start.RunAsync([.. words, .. tls]);
            Assert.True(run.ExitCode == 0, run.Error);
            return run.Out;
        }
    }

    [Fact]
    public async Task An_untrusted_server_is_reported_with_the_remedy()
    {
        await using var server = await StartAsync();
        using var other = new TestAuthority("other");
        var run = await new CliStart { Endpoint = server.Url.ToString() }.RunAsync(
            "kv",
            "get",
            "a",
            "--cacert",
            other.File
        );

        Assert.Equal(5, run.ExitCode);
        Assert.Contains("errors in the certificate chain", run.Error, StringComparison.Ordinal);
        Assert.Contains("--cacert", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("kv get a --cert CA", "--cert and --key belong together", "Give both")]
    [InlineData("kv get a --cacert CA --insecure-skip-tls-verify", "makes --cacert useless", "Leave out one")]
    [InlineData("kv get a --cacert /nowhere.pem", "--cacert '/nowhere.pem' does not exist", "PEM")]
    public async Task Conflicting_options_are_refused_before_any_server_is_asked(
        string commandLine,
        string message,
        string remedy
    )
    {
        var run = await new CliStart { Endpoint = "http://127.0.0.1:1" }.RunAsync([
            .. commandLine.Split(' ').Select(word => word == "CA" ? _authority.File : word),
        ]);

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
        Assert.Contains(message, run.Error, StringComparison.Ordinal);
        Assert.Contains(remedy, run.Error, StringComparison.Ordinal);
    }

    private Task<TlsServer> StartAsync()
    {
        var issued = _authority.Issue("server");
        return TlsServer.StartAsync(
            new()
            {
                CertFile = issued.File,
                KeyFile = issued.KeyFile,
                TrustedCaFile = _authority.File,
                ClientCertAuth = true,
            }
        );
    }
}
