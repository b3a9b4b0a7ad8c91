using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Concord.Tests.Redis;

namespace Concord.Tests.Compatible;

[SystemTest]
[LinuxOnly("its shell commands")]
public sealed class WebStackTests : SidecarHost
{
    private const string Nginx = "nginx -e stderr -p . -c nginx.conf";

    [Fact]
    public async Task Nginx_and_gunicorn_go_through_a_release_a_reload_and_a_stop()
    {
        Programs.Require("nginx", "nginx");
        Programs.Require("curl", "curl");
        Programs.Require("gunicorn", "gunicorn");
        var (front, back) = (new Uri($"http://127.0.0.1:{ReservedPorts.Next()}"), $"127.0.0.1:{ReservedPorts.Next()}");
        Write(
            "template",
            $$$"""
            daemon off; pid nginx.pid; events {}
            http {
              access_log off; client_body_temp_path t; proxy_temp_path t; keepalive_timeout 0;
              fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
              upstream web { server {{{back}}} down; {{ for one in services.web }}server {{ one.address }};{{ end }} }
              server { listen {{{front.Authority}}}; location / { proxy_pass http://web/{{ settings.route }}; } }
            }
            """
        );
        Write(
            "web.py",
            """
            import os
            def app(request, respond):
                respond("200 OK", [])
                return [(os.environ["greeting"] + request["PATH_INFO"]).encode()]
            """
        );
        Write("start", $"gunicorn --bind {back} --pid gunicorn.pid --error-logfile log web:app; echo unreachable");
        await Host.PublishAsync("orders/prod", """{"greeting":"hello","route":"old"}""");
        await using var render = Start(
            "render",
            "render --template template --service web --to nginx.conf "
                + $"--check '{Nginx} -t' --reload '{Nginx} -s reload'"
        );
        await Host.UntilPrintsAsync("config instances orders/prod -o json", "\"applied\"");
        await using var proxy = Start("proxy", $"run -- {Nginx}");
        await UntilAsync("nginx.pid", "\n");
        await using var web = Start(
            "web",
            $"run --restart --start-time 0s --stop-time 1m --register web --address http://{back} -- sh start"
        );
        await UntilServesAsync("hello/old");

        await Host.PublishAsync("orders/prod", """{"greeting":"ahoy","route":"new"}""");
        await UntilServesAsync("ahoy/new");

        await SignalAsync("TERM", "render");
        Assert.Equal("0", await render.FinishAsync());
        await using var edit = Shell($"sed -i 's,web/new,{back}/edited,' nginx.conf");
        await edit.FinishAsync();
        await SignalAsync("HUP", "proxy");
        await UntilServesAsync("ahoy/edited");

        await SignalAsync("TERM", "web");
        await SignalAsync("QUIT", "proxy");
        Assert.Equal(("143", "0"), (await web.FinishAsync(), await proxy.FinishAsync()));

        // Both servers delete their pid files only when they shut down in order.
        Assert.Empty(Directory.GetFiles(PathOf(""), "*.pid"));

        Task UntilServesAsync(string text) =>
            Wait.UntilAsync(
                async () =>
                {
                    // A reload may close a connection that has not sent its request yet.
                    await using var curl = Shell($"curl -s {front} || true");
                    return await curl.FinishAsync() == text;
                },
                $"nginx serves {text}"
            );
    }

    /// <summary>Writes the process id of the command to a file, and prints its exit code.</summary>
    private OutsideProgram Start(string name, string command) =>
        Shell($"set +e; (sh -c 'echo $PPID' >{name}.id; concord {command}); echo $?", "env", "--default-signal");

    private async Task SignalAsync(string signal, string name)
    {
        await using var kill = Shell($"kill -{signal} $(cat {name}.id)");
        await kill.FinishAsync();
    }
}
