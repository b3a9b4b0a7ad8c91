using System.Runtime.Versioning;
using Concord.Cli;
using Concord.Cli.Sidecar;
using Concord.Client.Registry;
using Concord.Tests.Cli;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Concord.Tests.Redis;

namespace Concord.Tests.Compatible;

[SystemTest]
[LinuxOnly("its shell commands")]
[SupportedOSPlatform("linux")]
public sealed class RenderTests : SidecarHost
{
    [Fact]
    public async Task Nginx_follows_settings_and_instances_and_its_check_stops_a_rollout()
    {
        Programs.Require("nginx", "nginx");
        var url = new Uri($"http://127.0.0.1:{ReservedPorts.Next()}");
        var template = Write(
            "template",
            $$$"""
            daemon off; pid pid; events {}
            http {
              access_log off; client_body_temp_path t; proxy_temp_path t;
              fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
              client_max_body_size {{ settings.size }}; keepalive_timeout 0;
              server {
                listen {{{url.Authority}}};
                return 200 "{{ settings.size }}{{ for one in services.cart }} {{ one.address }}{{ end }}";
              }
            }
            """
        );
        var nginx = $"nginx -e stderr -p {PathOf("")} -c {PathOf("nginx.conf")}";
        await Host.PublishAsync("orders/prod", """{"Size":"1m"}""");
        string[] hooks = ["--check", $"{nginx} -t", "--reload", $"{nginx} -s reload"];
        _ = RunAsync("render", ["--template", template, "--service", "cart", "--to", PathOf("nginx.conf"), .. hooks]);
        await Host.UntilPrintsAsync("config instances orders/prod -o json", "\"applied\"");
        await using var server = new OutsideProgram("nginx", nginx.Split(' ')[1..]);
        await UntilAsync("pid", "\n");

        await Host.PublishAsync("orders/prod", """{"Size":"2m"}""");
        await Host.CliAsync("service", "register", "cart", "--id", "c", "--address", "http://127.0.0.1:81");
        await Wait.UntilAsync(async () => await PageAsync() == "2m 127.0.0.1:81", "it reloads");
        var good = Read("nginx.conf");
        await Host.StartRolloutAsync("Size=huge");

        await Host.UntilPrintsAsync("rollout status 3", "client_max_body_size");
        Assert.Equal(good, Read("nginx.conf"));
        Assert.Empty(Directory.GetFiles(PathOf(""), ".*"));

        async Task<string> PageAsync()
        {
            try
            {
                return (await Host.SendAsync(url, "GET /")).Text;
            }
            catch (HttpRequestException reset)
            {
                // During a reload, an old worker closes a connection whose request has not arrived yet.
                return reset.Message;
            }
        }
    }

    [Fact]
    public async Task A_canary_gets_its_document_but_only_the_stable_one_is_restored_without_servers()
    {
        await Host.PublishAsync("orders/prod", """{"n":1,"text":"1"}""");
        _ = RunAsync("render", "--to", PathOf("a.json"));
        await Host.UntilPrintsAsync("config instances orders/prod -o json", "\"applied\"");
        await Host.StartRolloutAsync("n=2");
        await UntilAsync("a.json", "\"n\": 2");

        IsDown = true;
        var run = await RunAsync("render", "--to", PathOf("a.json"), "--once");

        Assert.Equal((0, "{\n  \"n\": 1,\n  \"text\": \"1\"\n}\n"), (run.ExitCode, Read("a.json")));
    }

    [Fact]
    public async Task A_canary_keeps_its_values_when_another_release_passes_the_rollout()
    {
        await Host.PublishAsync("orders/prod", """{"n":1}""");
        _ = RunAsync("render", "--to", PathOf("a.json"));
        await Host.UntilPrintsAsync("config instances orders/prod -o json", "\"applied\"");
        await Host.StartRolloutAsync("n=2");
        await UntilAsync("a.json", "\"n\": 2");

        await Host.CliAsync("config", "put", "orders/prod", "other=passed");
        await Host.CliAsync("config", "publish", "orders/prod", "-m", "test");

        await UntilAsync("a.json", "passed");
        Assert.Contains("\"n\": 2", Read("a.json"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--check")]
    [InlineData("--reload")]
    public async Task A_failed_command_keeps_the_old_file_and_discloses_no_secret(string hook)
    {
        await Host.PublishSecretAsync("orders/prod", "password", "correct-horse");

        var run = await RunAsync("render", "--to", Write("a.env", "old"), "--once", hook, "cat $CONCORD_FILE; false");

        Assert.Equal((1, "old"), (run.ExitCode, Read("a.env")));
        Assert.Contains("password='(secret)'", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_check_of_a_document_stops_a_release_before_it_is_published()
    {
        await Host.PublishAsync("orders/prod", """{"port":1}""");
        var check = "! grep '\"port\": \"' $CONCORD_FILE";
        _ = RunAsync("render", "--to", PathOf("a.json"), "--check", check);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
        var publish = new CliStart { Endpoint = Host.Cluster.ClientUrl(0), Time = TimeProvider.System };

        await Host.CliAsync("config", "put", "orders/prod", "port=any");
        var refusal = await publish.RunAsync("config", "publish", "orders/prod", "-m", "A text");

        Assert.Equal(1, refusal.ExitCode);
        Assert.Contains("\"port\": \"any\"", refusal.Error, StringComparison.Ordinal);
        Assert.Equal("{\n  \"port\": 1\n}\n", Read("a.json"));
        await Host.PublishAsync("orders/prod", """{"port":2}""");
        await UntilAsync("a.json", "2");
    }

    [Fact]
    public async Task A_retry_runs_the_check_once_more_and_only_after_a_rejection()
    {
        await Host.PublishAsync("orders/prod", """{"v":1}""");
        var check = $"cat $CONCORD_FILE >>{PathOf("checked")}; [ ! -e {PathOf("broken")} ]";
        _ = RunAsync("render", "--to", PathOf("a.env"), "--check", check);
        await Host.UntilPrintsAsync("config instances orders/prod", "applied 1");
        var broken = Write("broken", "");
        await Host.PublishAsync("orders/prod", """{"v":2}""", "--confirm", "rejected");
        await Host.UntilPrintsAsync("config instances orders/prod", "rejected 2");
        File.Delete(broken);

        await Host.UntilPrintsAsync("config retry orders/prod --wait", "1 applied");
        await Host.UntilPrintsAsync("config retry orders/prod", "No connected instance");

        await Host.PublishAsync("orders/prod", """{"v":3}""");
        await UntilAsync("a.env", "3");

        // Each release after the first is checked for its question too.
        Assert.Equal("v='1'\nv='2'\nv='2'\nv='2'\nv='3'\nv='3'\n", Read("checked"));
    }

    [Theory]
    [InlineData("mv file d/a.env")]
    [InlineData("mount --bind file d/a.env")]
    [InlineData("mount --bind -o ro d d; mount --bind file d/a.env")]
    public async Task A_file_keeps_its_owner_and_is_restored_also_if_it_is_mounted(string placing)
    {
        await using var probe = Shell("unshare -m true || echo refused");
        Assert.SkipUnless(await probe.FinishAsync() == "", "needs the right to mount");
        await Host.PublishAsync("orders/prod", """{"v":1}""");

        await using var run = Shell(
            $"""
            mkdir d; touch d/a.env; echo longer-and-old >file; chown 71:72 file; chmod 640 file; {placing}
            (concord render --to d/a.env --once --check false) || cat d/a.env
            (concord render --to d/a.env --once); cat d/a.env; stat -c %u:%g:%a d/a.env; ls -A d
            """,
            "unshare",
            "-m"
        );

        Assert.Equal("longer-and-old\nv='1'\n71:72:640\na.env", await run.FinishAsync());
    }

    [Theory]
    [InlineData("mv file d/a.env")]
    [InlineData("mount --bind file d/a.env")]
    public async Task A_secret_closes_an_existing_file_to_others_unless_it_is_rejected(string placing)
    {
        await using var probe = Shell("unshare -m true || echo refused");
        Assert.SkipUnless(await probe.FinishAsync() == "", "needs the right to mount");
        await Host.PublishSecretAsync("orders/prod", "password", "correct-horse");

        await using var run = Shell(
            $"""
            mkdir d; touch d/a.env; echo old >file; chmod 664 file; {placing}
            (concord render --to d/a.env --once --check 'stat -c %a d/a.env >seen; false') || cat seen d/a.env
            stat -c %a d/a.env
            (concord render --to d/a.env --once); stat -c %a d/a.env
            """,
            "unshare",
            "-m"
        );

        Assert.Equal("660\nold\n664\n660", await run.FinishAsync());
    }

    [Fact]
    public async Task An_env_file_for_Docker_has_no_quotes_and_refuses_a_line_break()
    {
        string[] options = ["--to", PathOf("a"), "--format", "docker-env", "--once"];
        await Host.PublishAsync("orders/prod", """{"Db":{"Host":"db"},"log.level":" it's \"$1\" #"}""");
        await RunAsync("render", options);
        await Host.PublishAsync("orders/prod", """{"Key":"a\nPATH=/mine"}""");

        var run = await RunAsync("render", options);

        Assert.Equal((1, "Db__Host=db\nlog.level= it's \"$1\" #\n"), (run.ExitCode, Read("a")));
        Assert.Contains("Key has a line break", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pipe_is_not_replaced()
    {
        await using var run = Shell("mkfifo a.env; (concord render --to a.env --once 2>&1) || test -p a.env");

        Assert.Matches("is a pipe", await run.FinishAsync());
    }

    [Fact]
    public async Task A_file_with_secrets_is_private_and_is_the_only_copy()
    {
        await Host.PublishSecretAsync("orders/prod", "password", "correct-horse");

        await RunAsync("render", "--to", PathOf("a.yaml"), "--once");
        IsDown = true;

        Assert.Equal(0, (await RunAsync("render", "--to", PathOf("a.yaml"), "--once")).ExitCode);
        Assert.Contains("correct-horse", Read("a.yaml"), StringComparison.Ordinal);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(PathOf("a.yaml")));
        Assert.Single(Directory.GetFiles(PathOf(""), "*", SearchOption.AllDirectories));
    }
}

public sealed class FileTemplateTests
{
    [Theory]
    [InlineData("{{ settings.db.port + 1 }} {{ settings.zip }}", "81 007")]
    [InlineData("{{ if settings.on }}yes{{ else }}no{{ end }}", "no")]
    [InlineData("{{ settings.list | array.join ',' }}", "a,{{ b }}")]
    [InlineData("{{ values['db:port'] }} {{ object.has_key values 'other' }}", "80 false")]
    [InlineData("{{ if settings.debug || settings.none }}yes{{ else }}{{ settings.debug }}{{ end }}", "False")]
    [InlineData("{{ !settings.debug }} {{ settings.debug == false }} {{ settings.tls != true }}", "true true false")]
    [InlineData("{{ settings.debug == 'False' }} {{ settings.none == '' }} {{ settings.zip ? 1 : 0 }}", "true true 1")]
    [InlineData("{{ settings.ratio * 2 }} {{ settings.ratio > 0.9 }} {{ settings.ratio + 1 }}", "3.0 true 2.5")]
    [InlineData("{{ settings.tag }} {{ settings.tag == '1.10' }} {{ 'v' + settings.tag }}", "1.10 true v1.10")]
    [InlineData("{{ settings.tag | string.split '.' | array.last }} {{ settings.tag == '1.1' }}", "10 false")]
    [InlineData("{{ settings.tag | object.to_json }} {{ [settings.tag] | array.contains '1.10' }}", "\"1.10\" true")]
    [InlineData("{{ settings.ratio + 'x' }} {{ settings.tag == 1.1 }} {{ values.ratio + 1 }}", "1.5x false 1.51")]
    [InlineData("{{ settings.ratio + settings.tag }} {{ '1.5' + '1.5' }}", "2.60 1.51.5")]
    [InlineData("{{ if settings.empty }}set{{ end }}", "set")]
    public void Settings_are_typed_and_print_as_written(string text, string output) =>
        Assert.Equal(output, Render(text));

    [Theory]
    [InlineData("{{ setting }}")]
    [InlineData("{{ settings.db.prot }}")]
    [InlineData("{{ values['other'] }}")]
    [InlineData("{{ for one in services.cart }}{{ end }}")]
    [InlineData("{{ if }}")]
    public void A_mistake_is_an_error_with_its_place(string text) =>
        Assert.StartsWith(
            "t(1,",
            Assert.Throws<CommandException>(() => Render(text)).Message,
            StringComparison.Ordinal
        );

    private static string Render(string text) =>
        FileTemplate
            .Parse(text, "t")
            .Render(
                FileTemplate.Marked(
                    new Dictionary<string, string>
                    {
                        ["Db:Port"] = "80",
                        ["zip"] = "007",
                        ["ratio"] = "1.5",
                        ["tag"] = "1.10",
                        ["on"] = "false",
                        ["debug"] = "False",
                        ["tls"] = "TRUE",
                        ["none"] = "",
                        ["list:1"] = "{{ b }}",
                        ["list:0"] = "a",
                        ["empty"] = "",
                    },
                    new HashSet<string> { "none" }
                ),
                new Dictionary<string, IReadOnlyList<ServiceInstance>>(),
                TestContext.Current.CancellationToken
            );
}
