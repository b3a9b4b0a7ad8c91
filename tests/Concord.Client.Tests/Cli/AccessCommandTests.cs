using System.Text.Json;
using Concord.Tests.Auth;

namespace Concord.Tests.Cli;

/// <summary>Runs <c>concord auth</c>, <c>user</c> and <c>role</c> against a server.</summary>
public sealed class AccessCommandTests
{
    private static readonly string[] AsRoot = ["--user", "root:secret"];

    /// <summary>All users of a machine can see its command lines.</summary>
    [Fact]
    public async Task A_key_is_read_from_standard_input()
    {
        await using var server = await AuthServer.StartAsync();
        var run = await new CliStart { Endpoint = server.Url, Input = "AAEC\n"u8.ToArray() }.RunAsync(
            "keyring",
            "add",
            "-"
        );
        Assert.Contains("a gossip key has 16, 24 or 32 bytes, not 3", run.Error, StringComparison.Ordinal);
        run = await new CliStart { Endpoint = server.Url }.RunAsync("keyring", "add", "-");
        Assert.Contains("Standard input contains no key.", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_is_printed_alone_and_takes_precedence_over_the_user_variable()
    {
        await using var server = await AuthServer.EnabledAsync();
        var token = await OkAsync(
            server,
            "token",
            "create",
            "ci",
            "--role",
            "r",
            "--expires",
            "90d",
            "--user",
            "root:root"
        );
        Assert.Matches("^concord_ci_[0-9a-f]{64}\n$", token);
        var job = new CliStart
        {
            Endpoint = server.Url,
            Variables = new Dictionary<string, string> { ["CONCORD_TOKEN"] = token, ["CONCORD_USER"] = "root:root" },
        };
        Assert.Equal("token:ci, roles: r\n", (await job.RunAsync("auth", "whoami")).Out);

        Assert.Equal(0, (await job.RunAsync("token", "revoke", "ci", "--user", "root:root")).ExitCode);

        Assert.Equal(6, (await job.RunAsync("auth", "whoami")).ExitCode);
    }

    /// <summary>The request has whole seconds, and zero means that the token never expires.</summary>
    [Theory]
    [InlineData("0s")]
    [InlineData("999ms")]
    public async Task A_token_cannot_live_for_less_than_a_second(string lifetime)
    {
        await using var server = await AuthServer.EnabledAsync();

        var run = await RunAsync(
            server,
            ["token", "create", "ci", "--role", "r", "--expires", lifetime, "--user", "root:root"]
        );

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
        Assert.Contains("give at least a second", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("AQEAAAAAAAAAcm9vdA", false)]
    [InlineData("e30.eyJ1c2VybmFtZSI6InJvb3QifQ.c2ln", false)]
    [InlineData("e30.eyJpc3MiOiJjaSJ9.c2ln", true)]
    public void The_token_of_a_sign_in_does_not_replace_the_user_variable(string token, bool isUsed)
    {
        var variables = new Dictionary<string, string> { ["CONCORD_TOKEN"] = token, ["CONCORD_USER"] = "root:root" };

        Assert.Equal(isUsed, Concord.Client.ConcordCredentials.FromVariables(variables.GetValueOrDefault)!.IsToken);
    }

    [Fact]
    public async Task Users_change_only_their_own_password()
    {
        await using var server = await AuthServer.EnabledAsync();

        await OkAsync(server, "user", "password", "alice", "n3w", "--user", "alice:alice");

        await OkAsync(server, "auth", "whoami", "--user", "alice:n3w");
        Assert.Equal(6, (await RunAsync(server, "user", "password", "root", "x", "--user", "alice:n3w")).ExitCode);
    }

    [Fact]
    public async Task From_a_free_server_to_one_where_an_application_reads_its_own_configuration()
    {
        await using var server = await AuthServer.StartAsync();
        await OkAsync(server, "config", "put", "orders/prod", "a=1", "--format", "properties");
        await OkAsync(server, "config", "publish", "orders/prod", "-m", "first");
        var refused = await RunAsync(server, "auth", "enable");
        Assert.Equal(1, refused.ExitCode);
        Assert.Contains("root user does not exist", refused.Error, StringComparison.Ordinal);
        Assert.Contains("--root-password", refused.Error, StringComparison.Ordinal);

        Assert.Equal(
            "Access is checked from now on: run 'concord login', or set CONCORD_USER.\n",
            await OkAsync(server, "auth", "enable", "--root-password", "secret")
        );
        var nobody = await RunAsync(server, "kv", "get", "a");
        Assert.Equal(6, nobody.ExitCode);
        Assert.Contains("concord login", nobody.Error, StringComparison.Ordinal);
        Assert.Equal(6, (await RunAsync(server, "kv", "get", "a", "--user", "root:wrong")).ExitCode);
        Assert.Equal(2, (await RunAsync(server, "kv", "get", "a", "--user", "root")).ExitCode);

        Assert.Equal(
            "The role orders-app is added.\n",
            await OkAsync(server, ["role", "add", "orders-app", .. AsRoot])
        );
        Assert.Equal(
            "The role orders-app may read orders/prod.\n",
            await OkAsync(server, ["role", "grant-config", "orders-app", "read", "orders/prod", .. AsRoot])
        );
        Assert.Equal(
            "The role orders-app may readwrite orders/*.\n",
            await OkAsync(server, ["role", "grant", "orders-app", "rw", "orders/", "--prefix", .. AsRoot])
        );
        Assert.Equal(
            "The user orders is added.\n",
            await OkAsync(server, ["user", "add", "orders:pw", "--role", "orders-app", .. AsRoot])
        );

        Assert.Contains(
            "\"a\": \"1\"",
            await OkAsync(server, "config", "get", "orders/prod", "-o", "json", "--user", "orders:pw"),
            StringComparison.Ordinal
        );
        await OkAsync(server, "kv", "put", "orders/x", "1", "--user", "orders:pw");
        var denied = await RunAsync(server, "config", "put", "orders/prod", "a=2", "--user", "orders:pw");
        Assert.Equal(6, denied.ExitCode);
        Assert.Contains(
            "Permission denied: user orders may not edit orders/prod",
            denied.Error,
            StringComparison.Ordinal
        );
        Assert.Contains("concord role grant-config ROLE edit orders/prod", denied.Error, StringComparison.Ordinal);
        Assert.Equal(6, (await RunAsync(server, "kv", "get", "other", "--user", "orders:pw")).ExitCode);
        Assert.Equal(6, (await RunAsync(server, "user", "list", "--user", "orders:pw")).ExitCode);
        Assert.Equal("orders-app\n", await OkAsync(server, "user", "show", "orders", "--user", "orders:pw"));

        Assert.Equal("orders\nroot\n", await OkAsync(server, ["user", "list", .. AsRoot]));
        Assert.Equal("orders-app\n", await OkAsync(server, ["role", "list", .. AsRoot]));
        var role = JsonDocument
            .Parse(await OkAsync(server, ["role", "show", "orders-app", "-o", "json", .. AsRoot]))
            .RootElement;
        Assert.Equal(
            [
                "read /concord/config/heads/orders/default/",
                "read /concord/config/heads/orders/prod/",
                "readwrite orders/",
            ],
            role.GetProperty("permissions")
                .EnumerateArray()
                .Select(one => $"{one.GetProperty("access").GetString()} {one.GetProperty("key").GetString()}")
        );

        await OkAsync(server, ["role", "revoke", "orders-app", "orders/", "--prefix", .. AsRoot]);
        Assert.Equal(6, (await RunAsync(server, "kv", "get", "orders/x", "--user", "orders:pw")).ExitCode);
        await OkAsync(server, ["role", "revoke-config", "orders-app", "orders/prod", .. AsRoot]);
        Assert.Equal(6, (await RunAsync(server, "config", "get", "orders/prod", "--user", "orders:pw")).ExitCode);
        Assert.Equal(
            4,
            (await RunAsync(server, ["role", "revoke-config", "orders-app", "orders/prod", .. AsRoot])).ExitCode
        );

        await OkAsync(server, ["user", "password", "orders", "new", .. AsRoot]);
        Assert.Equal(6, (await RunAsync(server, "user", "show", "orders", "--user", "orders:pw")).ExitCode);
        Assert.Equal(
            "{\n  \"user\": \"orders\",\n  \"roles\": [\n    \"orders-app\"\n  ]\n}\n",
            await OkAsync(server, "user", "show", "orders", "-o", "json", "--user", "orders:new")
        );
        await OkAsync(server, ["user", "revoke", "orders", "orders-app", .. AsRoot]);
        await OkAsync(server, ["user", "grant", "orders", "orders-app", .. AsRoot]);
        Assert.Equal(3, (await RunAsync(server, ["user", "add", "orders:x", .. AsRoot])).ExitCode);
        Assert.Equal(4, (await RunAsync(server, ["user", "add", "none:x", "--role", "typo", .. AsRoot])).ExitCode);
        Assert.Equal(4, (await RunAsync(server, ["user", "show", "none", .. AsRoot])).ExitCode);
        await OkAsync(server, ["user", "add", "machine", "--no-password", .. AsRoot]);
        await OkAsync(server, ["user", "delete", "orders", .. AsRoot]);
        await OkAsync(server, ["role", "delete", "orders-app", .. AsRoot]);
        Assert.Contains(
            "\"enabled\": true",
            await OkAsync(server, ["auth", "status", "-o", "json", .. AsRoot]),
            StringComparison.Ordinal
        );
        await OkAsync(server, ["auth", "disable", .. AsRoot]);
        Assert.Equal("Calls are not checked: everybody may do everything.\n", await OkAsync(server, "auth", "status"));
    }

    [Fact]
    public async Task A_right_that_nothing_can_match_is_refused()
    {
        await using var server = await AuthServer.StartAsync();
        await OkAsync(server, "role", "add", "team");

        var granted = await RunAsync(server, "role", "grant-config", "team", "read", "my orders");

        Assert.Equal(2, granted.ExitCode);
        Assert.Contains("No configuration can match", granted.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("orders", (await RunAsync(server, "role", "show", "team")).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Publishing_and_editing_add_up_in_one_role()
    {
        await using var server = await AuthServer.StartAsync();
        await OkAsync(server, "role", "add", "team");
        await OkAsync(server, "role", "grant-config", "team", "publish", "orders");
        await OkAsync(server, "role", "grant-config", "team", "edit", "orders");
        await OkAsync(server, "role", "grant-config", "team", "read", "orders");
        var shown = await OkAsync(server, "role", "show", "team");
        Assert.Contains("edit     configurations of orders", shown, StringComparison.Ordinal);
        Assert.Contains("publish  configurations of orders", shown, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_hidden_release_is_not_shown_as_one_without_changes()
    {
        await using var server = await AuthServer.StartAsync();
        await OkAsync(server, "config", "put", "orders/prod", "a=1");
        await OkAsync(server, "config", "publish", "orders/prod", "-m", "first");
        await OkAsync(server, "user", "add", "guest:pw");
        await OkAsync(server, "auth", "enable", "--root-password", "secret");

        var shown = await OkAsync(server, "config", "show", "1", "--user", "guest:pw");

        Assert.Equal("You may not see what this release changed.", Assert.Single(shown.TrimEnd().Split('\n')[1..]));
    }

    private static Task<CliRun> RunAsync(AuthServer server, params string[] args) =>
        new CliStart { Endpoint = server.Url }.RunAsync(args);

    private static async Task<string> OkAsync(AuthServer server, params string[] args)
    {
        var run = await RunAsync(server, args);
        Assert.Equal(("", 0), (run.Error, run.ExitCode));
        return run.Out;
    }
}
