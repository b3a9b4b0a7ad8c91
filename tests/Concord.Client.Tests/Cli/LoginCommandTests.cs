using System.Text.Json.Nodes;
using Concord.Tests.Auth;

namespace Concord.Tests.Cli;

/// <summary>Signing in with a password, and which commands use the context. The browser tests cover the rest.</summary>
public sealed class LoginCommandTests : TeamTest
{
    private const string Saved = "concord/contexts.json";

    private CliStart Desk => With();

    private string Token => (string)JsonNode.Parse(Read(Saved))!["contexts"]![0]!["session"]!["token"]!;

    [Fact]
    public async Task A_session_is_saved_privately_and_logout_revokes_it()
    {
        await LoginAsync();
        var token = Token;
        Assert.Equal("alice, roles: r, context: prod\n", await OkAsync(Desk, "whoami"));
        Assert.Contains("ada@desk", await OkAsync(Desk, "session list"), StringComparison.Ordinal);
        Assert.DoesNotContain(token, await OkAsync(Desk, "context list -o json"), StringComparison.Ordinal);
        Assert.Equal([PathOf(Saved)], Directory.GetFiles(PathOf("concord")));
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(PathOf(Saved)));
        }

        var copy = Read(Saved);
        await OkAsync(Desk, "logout");
        Assert.DoesNotContain(token, Read(Saved), StringComparison.Ordinal);
        await FailsAsync(Desk, "whoami", "error: You are not signed in.\n  remedy: Run 'concord login'.");

        Assert.Equal("You are not signed in to prod.\n", await OkAsync(Desk, "logout"));

        Write(Saved, copy);
        await FailsAsync(Desk, "whoami", "Your session in the context 'prod' has ended.");
        await OkAsync(Desk, "logout");
    }

    [Fact]
    public async Task A_password_is_asked_for_and_never_saved()
    {
        await RunAsync("user add bob:correct-horse");
        var login = $"login --endpoints {Server.Url} --user bob";
        await FailsAsync(Desk, login, "--password-stdin");
        await FailsAsync(Desk with { Secret = "wrong" }, login, "password is wrong");
        Assert.False(File.Exists(PathOf(Saved)));

        Assert.StartsWith(
            "Signed in as bob until",
            await OkAsync(Desk with { Secret = "correct-horse" }, login),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("correct-horse", Read(Saved), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Flags_and_variables_win_and_other_endpoints_never_get_the_session()
    {
        await LoginAsync();

        // This name reaches the same server, which would accept the session.
        var other = Server.Url.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        await FailsAsync(Desk, $"whoami --endpoints {other}", "not signed in");
        await FailsAsync(Desk with { Endpoint = other }, "whoami", "not signed in");
        await FailsAsync(With("CONCORD_CONTEXT", "prod"), $"whoami --endpoints {other}", "not signed in");
        await FailsAsync(Desk with { Endpoint = other }, "whoami --context prod", "other servers than the context");
        await FailsAsync(Desk with { Endpoint = other }, "login --context prod", "other servers than the context");

        var truncated = With("CONCORD_TOKEN", "conc") with { Endpoint = Server.Url };
        await FailsAsync(truncated, "whoami", "not signed in");
        await FailsAsync(truncated, "whoami --context prod", "not signed in");

        var script = With("CONCORD_USER", "root:root") with { Endpoint = Server.Url };
        Assert.Equal("root, roles: root\n", await OkAsync(script, "whoami"));
        Assert.StartsWith(
            "root,",
            await OkAsync(Desk, "whoami --context prod --user root:root"),
            StringComparison.Ordinal
        );
        Assert.StartsWith(
            "alice,",
            await OkAsync(Desk with { Endpoint = Server.Url }, "whoami"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Contexts_are_switched_and_only_a_change_on_a_terminal_names_its_context()
    {
        await using var open = await AuthServer.StartAsync();
        await LoginAsync();
        await OkAsync(Desk, $"login --endpoints {open.Url} --context dev");
        var terminal = Desk with { IsTerminal = true, NoColor = true };

        Assert.Equal("context: dev\n", (await terminal.RunAsync("kv", "put", "a", "1")).Error);
        Assert.Equal("", (await terminal.RunAsync("kv", "get", "a")).Error);
        Assert.Equal("", (await Desk.RunAsync("kv", "put", "a", "2")).Error);

        await OkAsync(Desk, "context use prod");
        Assert.Contains("prod *", await OkAsync(Desk, "context list"), StringComparison.Ordinal);
        Assert.Equal("", (await terminal.RunAsync("whoami")).Error);
        Assert.Equal("Access control is off.\n", await OkAsync(Desk, "whoami --context dev"));
        await OkAsync(Desk, "context delete dev");
        await FailsAsync(Desk, "whoami --context dev", "There is no context 'dev'.");
    }

    [Fact]
    public async Task The_address_that_a_member_advertises_never_gets_the_session()
    {
        // This server would refuse the session as unknown, which the commands would report.
        await using var other = await AuthServer.EnabledAsync();
        await using var member = await AuthServer.EnabledAsync(options =>
            options with
            {
                AdvertiseClientUrls = [new(other.Url)],
            }
        );
        await OkAsync(Desk, $"login --endpoints {member.Url} --user root:root");

        Assert.Contains("1 of 1 voters are healthy", await OkAsync(Desk, "cluster status"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_login_revokes_the_first_session_or_warns()
    {
        await LoginAsync();
        var first = Read(Saved);
        await LoginAsync();
        await OkAsync(Desk, "whoami");
        Write(Saved, first);
        await FailsAsync(Desk, "whoami", "has ended");

        var file = JsonNode.Parse(first)!;
        file["contexts"]![0]!["endpoints"] = new JsonArray(
            Server.Url.Replace("http", "https", StringComparison.Ordinal)
        );
        file["contexts"]![0]!["caFile"] = PathOf("gone.pem");
        Write(Saved, file.ToJsonString());
        var run = await Desk.RunAsync("login", "--endpoints", Server.Url, "--context", "prod", "--user", "root:root");
        Assert.Equal(0, run.ExitCode);
        Assert.Contains("previous session is not revoked", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Logout_ends_the_session_at_the_named_endpoints()
    {
        await using var dev = await AuthServer.EnabledAsync();
        await LoginAsync();
        await FailsAsync(Desk, $"logout --endpoints {dev.Url}", "No context has these endpoints");
        await OkAsync(Desk, $"login --endpoints {dev.Url} --context dev --user root:root");
        await FailsAsync(Desk, $"logout --endpoints {dev.Url} --context prod", "other servers than the context");

        Assert.Equal("Signed out of prod.\n", await OkAsync(Desk with { Endpoint = Server.Url }, "logout"));
        await OkAsync(Desk, "whoami");
    }

    [Theory]
    [InlineData("""{"version":2,"contexts":7}""", "does not have version 1")]
    [InlineData("""{"version":1,"contexts":[null]}""", "damaged")]
    [InlineData("""{"version":1,"contexts":[{"name":"a"}]}""", "damaged")]
    [InlineData("""{"version":1,"cont""", "damaged")]
    public async Task An_unusable_file_is_reported_and_kept_and_stops_no_script(string text, string reason)
    {
        Write(Saved, text);
        await using var open = await AuthServer.StartAsync();

        await FailsAsync(Desk, $"login --endpoints {Server.Url} --user alice:alice", reason);
        await OkAsync(Desk with { Endpoint = open.Url }, "kv put a 1");
        Assert.Equal(text, Read(Saved));
    }

    private CliStart With(string variable = "UNUSED", string value = "") =>
        new()
        {
            Endpoint = "",
            Time = TimeProvider.System,
            Variables = new Dictionary<string, string> { ["XDG_CONFIG_HOME"] = PathOf(""), [variable] = value },
        };

    private Task<string> LoginAsync() =>
        OkAsync(
            Desk with
            {
                Input = "alice\n"u8.ToArray(),
            },
            $"login --endpoints {Server.Url} --context prod --user alice --password-stdin"
        );

    private static async Task<string> OkAsync(CliStart start, string command)
    {
        var run = await start.RunAsync([.. command.Split(' '), "--timeout", "50"]);
        Assert.True(run.ExitCode == 0, $"{command}: {run}");
        return run.Out;
    }

    private static async Task FailsAsync(CliStart start, string command, string error)
    {
        var run = await start.RunAsync([.. command.Split(' '), "--timeout", "50"]);
        Assert.True(run.ExitCode != 0 && run.Error.Contains(error, StringComparison.Ordinal), $"{command}: {run}");
    }
}
