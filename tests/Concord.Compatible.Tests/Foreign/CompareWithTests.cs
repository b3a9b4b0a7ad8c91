using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Concord.Cli.Migrate;
using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Comparing;
using Concord.Migration.Input;
using Concord.Migration.Model;
using Concord.Migration.Planning;
using Concord.Migration.Sources;
using Concord.Tests.Cli;
using Concord.Tests.Mirrors;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Compatible;

/// <summary>
/// <c>migrate --compare-with</c> against the real Consul, and replays of Config Server 4.3, Nacos 2.5 and Apollo 2.4.
/// Every secret has the word "hunter".
/// </summary>
public sealed class CompareWithTests : IDisposable
{
    private const int Differences = 7;

    private readonly TemporaryDirectory _files = new();
    private readonly Dictionary<string, string> _variables = [];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task An_answer_is_read_in_its_charset_or_not_at_all()
    {
        const string Answer = """{"propertySources":[{"name":"file:/r/orders.yml","source":{"title":"订单"}}]}""";
        Write("orders.yml", "title: 订单\n");
        var type = "application/json;charset=GBK";
        await using var old = await ReplayServer.StartAsync(request =>
        {
            var body = request.Path == "/orders/default" ? Answer : """{"propertySources":[]}""";
            request.HttpContext.Response.ContentType = type;
            request.HttpContext.Response.BodyWriter.Write(
                CodePagesEncodingProvider.Instance.GetEncoding("gbk")!.GetBytes(body)
            );
            return Task.FromResult((200, ""));
        });
        await using var host = await AdapterHost.StartAsync();

        Has(await MigrateAsync(host, "spring", old.Url, 0, "--dry-run"), "no differences");
        type = "application/json";
        Has(await MigrateAsync(host, "spring", old.Url, Differences, "--dry-run"), "not text in its charset");
    }

    [Fact]
    public async Task A_config_server_gives_its_cipher_values_and_shows_what_differs()
    {
        const string Clear = "hunter \"ä\\ #1";
        var (pin, limit, overridden) = (Clear, "1.0E-4", "");
        Write("application.properties", "# was {cipher}0b\nmail.pin={cipher}0b\n");
        Write("orders.yml", "db:\n  pin: '{cipher}0a'\nlimit: 0.0001\n");
        await using var old = await ReplayServer.StartAsync(request =>
        {
            var own = $$$"""
                {"name":"file:/r/orders.yml","source":{"db.pin":{{{JsonSerializer.Serialize(
                    pin
                )}}},"limit":{{{limit}}}{{{overridden}}} }},
                """;
            var shared = """{"name":"file:/r/application.properties","source":{"mail.pin":" hunter\\2"}}""";
            return Task.FromResult(
                request.Headers.Authorization != $"Basic {Convert.ToBase64String("ann:hunter"u8)}"
                    ? (401, "")
                    : (200, $$"""{"propertySources":[{{(request.Path == "/orders/default" ? own : "")}}{{shared}}]}""")
            );
        });
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);

        _variables[OldCredentials.UserVariable] = "ann:hunter-wrong";
        Has(await MigrateAsync(host, "spring", old.Url, Differences, "--dry-run"), "(401)", "Compared 0 names");
        _variables[OldCredentials.UserVariable] = "ann:hunter";
        Has(await MigrateAsync(host, "spring", old.Url, 0), "with Concord's drafts: no differences.");
        await host.CliAsync("config", "publish", "--all", "-m", "moved");

        var sources = (await host.SendAsync("spring", "GET /orders/default")).Json.GetProperty("propertySources");
        Assert.Equal(Clear, sources[0].GetProperty("source").GetProperty("db.pin").GetString());
        Assert.Equal(" hunter\\2", sources[1].GetProperty("source").GetProperty("mail.pin").GetString());
        Assert.DoesNotContain("hunter", await host.CliAsync("kv", "get", "/", "--prefix"), StringComparison.Ordinal);
        Assert.EndsWith(
            $"Compared 2 names at {old.Url} with what Concord serves now: no differences. "
                + "The old server cannot show: other branches and repositories; "
                + "applications, profiles and files that the export lacks, because it names no commit.\n",
            await MigrateAsync(host, "spring", old.Url, 0, "--dry-run"),
            StringComparison.Ordinal
        );

        (limit, overridden) = ("2", ""","pin":"hunter3" """);
        Assert.Equal(
            ["spring:/orders/default limit", "spring:/orders/default pin"],
            await DifferencesAsync(host, "spring", old.Url)
        );

        await host.CliAsync("config", "put", "orders/default", "limit=2");
        await host.CliAsync("config", "publish", "--all", "-m", "edited");
        overridden = "";
        Has(await MigrateAsync(host, "spring", old.Url, 0, "--dry-run"), "what Concord serves now: no differences.");

        // The edited document is not that of the export, so its secret is compared by its stored value.
        pin = "hunter4";
        Assert.Equal(["spring:/orders/default db.pin"], await DifferencesAsync(host, "spring", old.Url));
    }

    [Theory]
    [InlineData("v: 1.10", """{"v":1.1}""", Differences)]
    [InlineData("v: 1", """{"v":1.0}""", Differences)]
    [InlineData("v: 1.0", """{"v":1.0}""", 0)]
    [InlineData("pages: {404: a}", """{"pages[404]":"a"}""", 0)]
    [InlineData("pages: {0: a, 1: b}", """{"pages[0]":"a","pages[1]":"b"}""", 0)]
    [InlineData("pages: {404: a}", """{"pages[404]":"b"}""", Differences)]
    public async Task Answers_are_equal_if_a_client_reads_the_same(string file, string sent, int exitCode)
    {
        Write("orders.yml", file);
        await using var old = await ConfigServerAsync(("/orders/default", sent));
        await using var host = await AdapterHost.StartAsync();

        await MigrateAsync(host, "spring", old.Url, exitCode, "--dry-run");
    }

    [Fact]
    public async Task Values_are_shown_only_on_request_and_never_those_of_secrets()
    {
        Write("orders.properties", "zone=north\ndb.pin=hunter\ndb.pass=hunter\n");
        await using var old = await ConfigServerAsync(
            ("/orders/default", """{"db.pin":"hunter2","db.pass":"hunter2"}""")
        );
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);

        var hidden = await MigrateAsync(host, "spring", old.Url, Differences, "--dry-run", "-o", "json");
        var shown = await MigrateAsync(host, "spring", old.Url, Differences, "--show-values", "--secret-key", "db.pin");

        Assert.DoesNotContain("north", hidden, StringComparison.Ordinal);
        Has(shown, "north", "db.pin", "db:pass");
        Assert.DoesNotContain("hunter", await host.CliAsync("kv", "get", "/", "--prefix"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Passwords_need_a_master_key_and_a_secret_key_must_exist()
    {
        Write("orders.yml", "token: 5\n");
        await using var old = await ConfigServerAsync(("/orders/default", """{"token":5}"""));
        await using var host = await AdapterHost.StartAsync();
        var start = new CliStart { Endpoint = host.Cluster.ClientUrl(0), Time = TimeProvider.System };
        string[] migrate = ["migrate", "--from", "spring", Path.Combine(_files.Path, "export")];

        Has((await start.RunAsync(migrate)).Error, "no master key", "token in orders/default");
        Has((await start.RunAsync([.. migrate, "--secret-key", "tokn"])).Error, "no value with the key 'tokn'");
        await MigrateAsync(host, "spring", old.Url, 0, "--plain-key", "token");
    }

    [Fact]
    public void A_text_with_one_part_of_a_misspelt_secret_key_does_not_make_it_known()
    {
        ConfigPath path = new("orders", "default", "logback", Labels.Empty);
        MigrationPlan plan = new([new(path, new(ConfigFormat.Text, "<db><url>x</url></db>"), [])], 0, [], []);

        Assert.Throws<MigrationException>(() => new SecretChoice(["spring.db.url"], []).Apply(plan));
        Assert.Equal(["logback"], new SecretChoice(["db.url"], []).Apply(plan).Documents[0].Secrets);
    }

    [Fact]
    public void A_stored_secret_is_hidden_also_if_the_export_lacks_its_key()
    {
        ConfigPath path = new("orders", "default", "application", Labels.Empty);
        MigrationPlan plan = new([new(path, new(ConfigFormat.Yaml, "n: 1"), [])], 0, [], []);

        var isHidden = new SecretChoice([], []).ConcernsSecret(plan, static _ => ["db:pin"]);

        Assert.True(isHidden(new("consul:orders", "db.pin", "hunter", null, "")));
        Assert.False(isHidden(new("consul:orders", "n", "2", "1", "")));
    }

    [Theory]
    [InlineData("db.pin")]
    [InlineData("d*in")]
    public async Task A_secret_key_is_also_encrypted_in_a_file_that_is_kept_as_a_text(string key)
    {
        Write("orders.properties", "db.pin=hunter\\:2\nHost=a\nhost=a\n");
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        string[] migrate = ["migrate", "--from", "spring", Path.Combine(_files.Path, "export")];

        Has(await host.CliAsync([.. migrate, "--secret-key", key, "--confirm=differences"]), "The text is kept");

        Assert.DoesNotContain("hunter", await host.CliAsync("kv", "get", "/", "--prefix"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_secret_of_an_earlier_part_is_not_compared_until_it_is_published()
    {
        const string Earlier = """{"Key":"config/cart/password","Value":"aHVudGVy"}""";
        const string Later = """{"Key":"config/mail/n","Value":"MQ=="}""";
        await using var old = await ReplayServer.StartAsync(static _ => Task.FromResult((200, $"[{Earlier},{Later}]")));
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        Write("kv.json", $"[{Earlier}]");
        await MigrateAsync(host, "consul", old.Url, 0, "--prefix", "config", "--exclude", "mail");
        Write("kv.json", $"[{Later}]");

        Has(await MigrateAsync(host, "consul", old.Url, Differences, "--prefix", "config"), "1 equal, 1 not compared.");

        await host.CliAsync("config", "publish", "--all", "-m", "moved");
        Has(await MigrateAsync(host, "consul", old.Url, 0, "--prefix", "config"), "Compared 2 names");
    }

    [Fact]
    public async Task The_export_must_be_a_clone_at_the_commit_of_the_server()
    {
        var (packed, served) = (new string('a', 40), new string('b', 40));
        Write("application.yml", "n: 1\n");
        await using var old = await ReplayServer.StartAsync(_ =>
            Task.FromResult((200, $$"""{"version":"{{served}}","propertySources":[{"source":{"n":1} }]}"""))
        );
        await using var host = await AdapterHost.StartAsync();

        Has(await MigrateAsync(host, "spring", old.Url, Differences, "--dry-run"), "Migrate a clone", "1 not compared");

        Write(".git/HEAD", "ref: refs/heads/main\n");
        Write(".git/packed-refs", $"{packed} refs/heads/main\n");
        Has(await MigrateAsync(host, "spring", old.Url, Differences, "--dry-run"), $"the clone at {packed}");

        // A pull writes a file for the branch, and leaves its packed entry as it was.
        Write(".git/refs/heads/main", $"{served}\n");
        await MigrateAsync(host, "spring", old.Url, 0, "--dry-run");

        Write(".git/config.worktree", "[core]\n\tsparseCheckout = true\n");
        Has(await MigrateAsync(host, "spring", old.Url, Differences, "--dry-run"), "no full checkout");
    }

    [Fact]
    public async Task The_server_is_asked_for_the_files_that_are_left_out()
    {
        Write("orders.yml", "n: 1\n");
        Write("teams/billing.yml", "n: 2\n");
        Write("schema.sql", "select 1");
        await using var old = await ConfigServerAsync(
            ("/orders/default", """{"n":1}"""),
            ("/billing/default", """{"n":2}""")
        );
        await using var host = await AdapterHost.StartAsync();

        Assert.Equal(
            ["spring:/billing/default n", "spring:default/schema.sql "],
            await DifferencesAsync(host, "spring", old.Url, "--search-paths", "/")
        );
        Has(
            await MigrateAsync(host, "spring", old.Url, 0, "--exclude", "teams", "--exclude", "*.sql"),
            "no differences, 2 left out by --exclude."
        );
    }

    [Fact]
    public async Task A_name_that_Concord_serves_is_compared_even_if_a_later_part_leaves_it_out()
    {
        const string Earlier = """{"Key":"config/cart/n","Value":"MQ=="}""";
        const string Later = """{"Key":"config/mail/n","Value":"MQ=="}""";
        var served = $"[{Earlier},{Later}]";
        await using var old = await ReplayServer.StartAsync(_ => Task.FromResult((200, served)));
        await using var host = await AdapterHost.StartAsync();
        Write("kv.json", $"[{Earlier}]");
        await MigrateAsync(host, "consul", old.Url, 0, "--prefix", "config", "--exclude", "mail");
        await host.CliAsync("config", "publish", "--all", "-m", "moved");
        Write("kv.json", $"[{Later}]");

        served = $$"""[{"Key":"config/cart/n","Value":"Mg=="},{{Later}}]""";

        Assert.Equal(
            ["consul:config/cart/n "],
            await DifferencesAsync(host, "consul", old.Url, "--prefix", "config", "--exclude", "cart")
        );
    }

    [Fact]
    public async Task A_branch_that_is_the_default_label_must_be_served_without_a_label()
    {
        Write(".git/HEAD", "ref: refs/heads/develop\n");
        Write("orders.yml", "n: 1\n");
        await using var old = await ConfigServerAsync(("/orders/", """{"n":1}"""));
        await using var host = await AdapterHost.StartAsync();

        Assert.Equal(
            ["spring:/orders/default without a label n"],
            await DifferencesAsync(host, "spring", old.Url, "--environment", "develop")
        );
    }

    [Fact]
    public async Task A_cipher_value_in_a_file_with_several_documents_becomes_a_secret()
    {
        Write("orders.yml", "n: 1\n---\npin: '{cipher}0a'\n");
        await using var old = await ReplayServer.StartAsync(static request =>
            Task.FromResult(
                (
                    200,
                    request.Path != "/orders/default"
                        ? """{"propertySources":[]}"""
                        : """
                        {"propertySources":[
                         {"name":"'file [/r/orders.yml' via location '' (document #1)","source":{"pin":"hunter"}},
                         {"name":"'file [/r/orders.yml' via location '' (document #0)","source":{"n":1}}]}
                        """
                )
            )
        );
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);

        await MigrateAsync(host, "spring", old.Url, 0);
    }

    [Fact]
    public async Task An_association_in_another_part_than_its_owner_is_a_difference()
    {
        Write("infra+ops.appnamespace.metadata", """{"name":"ops","appId":"infra","isPublic":true}""");
        Write("infra/PRO/infra+default+ops.properties", "host=a\nport=1\n");
        Write("web/PRO/web+default+ops.properties", "port=2\n");
        await using var host = await AdapterHost.StartAsync();
        var start = new CliStart { Endpoint = host.Cluster.ClientUrl(0), Time = TimeProvider.System };
        string[] migrate = ["migrate", "--from", "apollo", Path.Combine(_files.Path, "export")];
        await host.CliAsync([.. migrate, "--exclude", "web"]);
        await host.CliAsync("config", "publish", "--all", "-m", "moved");

        var run = await start.RunAsync([.. migrate, "--exclude", "infra*"]);

        Assert.Equal(Differences, run.ExitCode);
        Assert.Matches(@"web/prod/ops +host .*It lacks this key", run.Out);
    }

    [Fact]
    public async Task The_differences_of_the_plan_hide_a_decrypted_value()
    {
        Write("orders.yml", "Pin: '{cipher}0a'\npin: two\n");
        await using var old = await ReplayServer.StartAsync(static request =>
            Task.FromResult(
                request.Path == "/orders/default"
                    ? (200, """{"propertySources":[{"name":"/r/orders.yml","source":{"Pin":"hunter","pin":"two"}}]}""")
                    : (200, """{"propertySources":[]}""")
            )
        );
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);

        // Each run fails if its output has the clear value.
        Has(await MigrateAsync(host, "spring", old.Url, Differences, "--show-values", "--dry-run"), "(secret)");
        Assert.NotEmpty(await DifferencesAsync(host, "spring", old.Url));
    }

    [Fact]
    public async Task A_branch_gets_its_own_secrets_and_files()
    {
        Write(".git/HEAD", "ref: refs/heads/release/2\n");
        Write("orders.yml", "pin: '{cipher}0a'\n");
        Write("log.xml", "<release/>");
        await using var old = await ReplayServer.StartAsync(static request =>
            Task.FromResult(
                request.Path.Value switch
                {
                    "/orders/default/release(_)2" or "/orders/release-2/release(_)2" => (
                        200,
                        """{"propertySources":[{"name":"/r/orders.yml","source":{"pin":"hunter-release"}}]}"""
                    ),
                    "/application/default/release(_)2" or "/application/release-2/release(_)2" => (
                        200,
                        """{"propertySources":[]}"""
                    ),
                    "/application/default/release(_)2/log.xml" => (200, "<release/>"),
                    _ => (404, ""),
                }
            )
        );
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);

        await MigrateAsync(host, "spring", old.Url, 0, "--environment", "release/2");
        await host.CliAsync("config", "publish", "--all", "-m", "moved");

        Has((await host.SendAsync("spring", "GET /orders/default/release(_)2")).Json.ToString(), "hunter-release");
    }

    [Fact]
    public async Task A_default_label_other_than_the_branch_is_a_difference()
    {
        Write(".git/HEAD", "ref: refs/heads/main\n");
        Write("orders.yml", "host: a\n");
        await using var old = await ReplayServer.StartAsync(static request =>
            Task.FromResult(
                request.Path.Value switch
                {
                    "/orders/default/main" => (200, """{"propertySources":[{"source":{"host":"a"}}]}"""),
                    "/orders/default" => (200, """{"propertySources":[{"source":{"host":"b"}}]}"""),
                    _ => (200, """{"propertySources":[]}"""),
                }
            )
        );
        await using var host = await AdapterHost.StartAsync();

        Has(await MigrateAsync(host, "spring", old.Url, 7), "/orders/default without a label");
    }

    [Fact]
    public async Task A_second_part_is_compared_and_lists_flags_and_binary_values_once()
    {
        await using var old = await ReplayServer.StartAsync(static request =>
            Task.FromResult(
                (
                    200,
                    request.Query.ContainsKey("keys")
                        ? """["a/"]"""
                        : """
                        [{"Key":"a/x.txt","Value":"MSAx"},{"Key":"a/y.txt","Value":"MSAx","Flags":7},
                         {"Key":"a/z","Value":"/w=="}]
                        """
                )
            )
        );
        await using var host = await AdapterHost.StartAsync();
        Write("kv.json", """[{"key":"a/x.txt","value":"MSAx"}]""");
        await host.CliAsync("migrate", "--from", "consul", Path.Combine(_files.Path, "export"));
        await host.CliAsync("config", "publish", "--all", "-m", "moved");

        Write("kv.json", """[{"key":"a/y.txt","value":"MSAx","flags":7},{"key":"a/z","value":"/w=="}]""");

        Assert.Equal(["a/y.txt ", "a/z "], await DifferencesAsync(host, "consul", old.Url));
    }

    [Fact]
    public async Task A_published_name_is_not_right_until_its_draft_is_published()
    {
        await using var old = await ReplayServer.StartAsync(static request =>
            Task.FromResult(
                (
                    200,
                    request.Query.ContainsKey("keys")
                        ? """["config/"]"""
                        : """[{"Key":"config/cart/n","Value":"MQ=="}]"""
                )
            )
        );
        await using var host = await AdapterHost.StartAsync();
        Write("kv.json", """[{"key":"config/cart/n","value":"MQ=="}]""");
        await MigrateAsync(host, "consul", old.Url, 0);
        await host.CliAsync("config", "publish", "--all", "-m", "moved");
        await host.CliAsync("config", "delete", "cart/default/application");
        await host.CliAsync("config", "publish", "--all", "-m", "deleted");

        Has(await MigrateAsync(host, "consul", old.Url, Differences, "--dry-run"), "not published yet");
        await MigrateAsync(host, "consul", old.Url, 0);
        Has(await MigrateAsync(host, "consul", old.Url, Differences, "--dry-run"), "not published yet");

        await host.CliAsync("config", "publish", "--all", "-m", "restored");
        await MigrateAsync(host, "consul", old.Url, 0, "--dry-run");
    }

    [Fact]
    public async Task A_text_with_a_stored_secret_is_compared_in_each_of_its_documents()
    {
        const string Text = "n: 1\npassword: hunter\n---\nspring.config.activate.on-profile: dev\nn: 2\n";
        const string Later = """{"Key":"config/mail/n","Value":"MQ=="}""";
        var served = Text;
        await using var old = await ReplayServer.StartAsync(_ => Task.FromResult((200, $"[{Entry(served)},{Later}]")));
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        Write("kv.json", $"[{Entry(Text)}]");
        await MigrateAsync(host, "consul", old.Url, 0, "--prefix", "config", "--exclude", "mail");
        await host.CliAsync("config", "publish", "--all", "-m", "moved");
        Write("kv.json", $"[{Later}]");
        await MigrateAsync(host, "consul", old.Url, 0, "--prefix", "config", "--dry-run", "--force");

        served = Text.Replace("n: 1", "n: 3", StringComparison.Ordinal);

        Assert.Equal(
            ["consul:config/cart/data n"],
            await DifferencesAsync(host, "consul", old.Url, "--prefix", "config", "--force")
        );

        static string Entry(string text) =>
            JsonSerializer.Serialize(new { Key = "config/cart/data", Value = Encoding.UTF8.GetBytes(text) });
    }

    [Fact]
    public async Task A_number_that_would_become_a_string_needs_a_decision()
    {
        Write("orders.yml", "max_token: 4096\npassword: 123456\n");
        await using var old = await ConfigServerAsync(("/orders/", """{"max_token":4096,"password":123456}"""));
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);

        Assert.Equal(["orders/default/application max_token"], await DifferencesAsync(host, "spring", old.Url));
        await MigrateAsync(host, "spring", old.Url, 0, "--dry-run", "--plain-key", "max_token");
        await MigrateAsync(host, "spring", old.Url, 0, "--dry-run", "--secret-key", "max_token");
    }

    [Fact]
    public async Task A_stored_secret_is_not_shown_although_no_option_names_it()
    {
        Write("orders.properties", "pin=hunter\n");
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        await host.CliAsync("migrate", "--from", "spring", Path.Combine(_files.Path, "export"), "--secret-key", "pin");
        await host.CliAsync("config", "publish", "--all", "-m", "moved");
        await using var old = await ConfigServerAsync(("/orders/", """{}"""));

        Has(await MigrateAsync(host, "spring", old.Url, Differences, "--dry-run", "--force", "--show-values"), "pin");
    }

    [Theory]
    [InlineData("DEFAULT_GROUP/cart.yaml", "DEFAULT_GROUP/cart-prod.yaml", "1 difference")]
    [InlineData("DEFAULT_GROUP/cart-prod.yaml", "DEFAULT_GROUP/cart.yaml", "1 difference")]
    [InlineData("NORTH_GROUP/cart.yaml", "SOUTH_GROUP/cart.yaml", "no differences")]
    [InlineData("DEFAULT_GROUP/shop cart.yaml", "DEFAULT_GROUP/shop-cart.yaml", "no differences")]
    public async Task Parts_must_not_separate_a_file_from_that_of_its_profile(string first, string later, string result)
    {
        Write($"1/{first}", "items: 50\n");
        Write($"2/{later}", "items: 80\n");
        await using var host = await AdapterHost.StartAsync();
        string[] migrate = ["migrate", "--from", "nacos", "--environment", "prod"];
        await host.CliAsync([.. migrate, Path.Combine(_files.Path, "export", "1")]);
        await host.CliAsync("config", "publish", "--all", "-m", "moved");

        var report = await host.CliAsync([
            .. migrate,
            Path.Combine(_files.Path, "export", "2"),
            "--confirm=differences",
        ]);

        Has(report, "An earlier migration has filled", result);
    }

    [Fact]
    public async Task An_equal_secret_does_not_change_another_migration()
    {
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        Write("spring/orders.yml", "password: hunter\n");
        Write("nacos/DEFAULT_GROUP/orders.yaml", "n: 1\n");
        string[] spring = ["migrate", "--from", "spring", Path.Combine(_files.Path, "export", "spring")];
        await host.CliAsync(spring);
        await host.CliAsync(
            "migrate",
            "--from",
            "nacos",
            Path.Combine(_files.Path, "export", "nacos"),
            "--environment",
            "stage",
            "--confirm=differences"
        );
        await host.CliAsync("config", "publish", "--all", "-m", "moved");

        Has(await host.CliAsync([.. spring, "--dry-run"]), "no differences");
    }

    [Fact]
    public async Task Nacos_shows_other_texts_further_names_betas_and_instances()
    {
        var texts = new Dictionary<string, string> { ["stock.yaml"] = "reserve: 5\npassword: hunter\n" };
        var (beta, hosts) = ("null", """{"ip":"10.0.0.1","port":80,"weight":3.0,"enabled":true}""");
        Write("DEFAULT_GROUP/stock.yaml", texts["stock.yaml"]);
        await using var old = await ReplayServer.StartAsync(async request =>
        {
            if (request.Path == "/nacos/v1/auth/login")
            {
                var isRight = (await request.ReadFormAsync(request.HttpContext.RequestAborted))["password"] == "hunter";
                return isRight ? (200, """{"accessToken":"hunter-token"}""") : (403, "");
            }

            var items = texts.Keys.Select(static id => new { dataId = id, group = "DEFAULT_GROUP" });
            return request.Headers.Authorization != "Bearer hunter-token" || request.Method != "GET" ? (403, "")
                : request.Path == "/nacos/v1/ns/catalog/instances" ? (200, $$"""{"list":[{{hosts}}]}""")
                : request.Path == "/nacos/v1/ns/catalog/services"
                    ? (
                        200,
                        $$"""[{"serviceName":"stock","groupName":"G","clusterMap":{"A":{"hosts":[{{hosts}}]} } }]"""
                    )
                : request.Query.ContainsKey("search") ? (200, JsonSerializer.Serialize(new { pageItems = items }))
                : request.Query.ContainsKey("beta") ? (200, $$"""{"data":{{beta}} }""")
                : request.Query["tenant"].ToString() == ""
                && texts.TryGetValue($"{request.Query["dataId"]}", out var text)
                    ? (200, text)
                : (404, "");
        });
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);

        _variables[OldCredentials.UserVariable] = "nacos:hunter-wrong";
        Has(await MigrateAsync(host, "nacos", old.Url, Differences), "The login failed", "1 not compared.");
        var file = Path.Combine(_files.Path, "credentials");
        await File.WriteAllTextAsync(file, $"# Nacos\n{OldCredentials.UserVariable}=nacos:hunter\n", Stop);
        Has(await MigrateAsync(host, "nacos", old.Url, 0, "--compare-credentials", file), "10.0.0.1:80, weight 3");
        await host.CliAsync("config", "publish", "--all", "-m", "moved");
        _variables[OldCredentials.UserVariable] = "nacos:hunter";

        // The last check goes by what Concord serves, and not by the export.
        await host.CliAsync("config", "put", "stock/default", "reserve=6");
        await host.CliAsync("config", "publish", "--all", "-m", "edited");
        Assert.Equal(["nacos:public/DEFAULT_GROUP/stock.yaml reserve"], await DifferencesAsync(host, "nacos", old.Url));

        (texts["stock.yaml"], texts["late.yaml"]) = ("reserve: 6\npassword: hunter2\n", "a: 1");
        hosts = """{"ip":"10.0.0.1","port":80,"weight":1.0,"enabled":false}""";
        Assert.Equal(
            [
                "nacos:public/DEFAULT_GROUP/late.yaml ",
                "nacos:public/DEFAULT_GROUP/stock.yaml password",
                "nacos:public/G/stock 10.0.0.1:80 ",
            ],
            await DifferencesAsync(host, "nacos", old.Url)
        );

        beta = """{"content":"password: hunter4","betaIps":"10.0.0.7"}""";
        Has(await MigrateAsync(host, "nacos", old.Url, Differences, "--dry-run", "-o", "json"), "release for 10.0.0.7");
    }

    [Fact]
    public async Task Apollo_shows_unreleased_values_and_needs_the_access_key()
    {
        var released = "30";
        Write("ann/Orders/PRO/Orders+default+application.properties", """[{"key":"timeout","value":"30"}]""");
        Write("ann/Orders/PRO/East.cluster.metadata", "{}");
        await using var old = await ReplayServer.StartAsync(request =>
            Task.FromResult(
                !IsSigned(request) ? (401, "")
                : request.Path == "/configs/Orders/East/application"
                    ? (200, $$"""{"configurations":{"timeout":"{{released}}"} }""")
                : (200, """{"configurations":{"timeout":"30"}}""")
            )
        );
        await using var host = await AdapterHost.StartAsync();

        Has(await MigrateAsync(host, "apollo", old.Url, Differences), "It needs an access key", "2 not compared.");
        _variables[OldCredentials.KeysVariable] = "Orders:hunter-wrong";
        Has(await MigrateAsync(host, "apollo", old.Url, Differences), "(401)", "2 not compared.");
        _variables[OldCredentials.KeysVariable] = "other:hunter2,Orders:hunter";
        Has(await MigrateAsync(host, "apollo", old.Url, 0), "Its access key is not migrated", "Compared 2 names");

        released = "20";
        Assert.Equal(["apollo:prod/Orders/East/application timeout"], await DifferencesAsync(host, "apollo", old.Url));

        [System.Diagnostics.CodeAnalysis.SuppressMessage("Security", "CA5350", Justification = "As in Apollo.")]
        static bool IsSigned(HttpRequest request)
        {
            var text = Encoding.UTF8.GetBytes($"{request.Headers["Timestamp"]}\n{request.Path}{request.QueryString}");
            return request.Headers.Authorization
                == $"Apollo Orders:{Convert.ToBase64String(HMACSHA1.HashData("hunter"u8, text))}";
        }
    }

    [Fact]
    [SystemTest]
    public async Task The_real_Consul_shows_changed_and_further_keys()
    {
        var url = new Uri($"http://127.0.0.1:{ReservedPorts.Next()}");
        var settings = $$"""
            disable_update_check = true
            connect { enabled = false }
            primary_datacenter = "dc1"
            acl { enabled = true, default_policy = "allow", tokens { master = "hunter" } }
            ports { http = {{url.Port}}, server = {{ReservedPorts.Next()}}, serf_lan = {{ReservedPorts.Next()}},
                serf_wan = -1, dns = -1, grpc = -1 }
            """;
        await using var consul = new OutsideProgram(
            "consul",
            ["agent", "-dev", "-node=test", "-bind=127.0.0.1", "-client=127.0.0.1", "-log-level=err", "-hcl", settings]
        );
        await using var host = await AdapterHost.StartAsync(configure: Scenarios.WithSecrets);
        await host.UntilAsync(url, "GET /v1/acl/token/self?token=hunter", "AccessorID");
        (string Key, string Value)[] keys =
        [
            ("config/orders/db/port", "1"),
            ("config/orders/db/password", "hunter"),
            ("config/billing,prod/data", "a: ä\nb: 2\n"),
        ];
        foreach (var (key, value) in keys.Append(("locks/other", "1")).Append(("config/", "")))
        {
            await PutAsync(key, value);
        }

        Write(
            "kv.json",
            JsonSerializer.Serialize(
                keys.Select(static one => new { key = one.Key, value = Encoding.UTF8.GetBytes(one.Value) })
            )
        );

        _variables[OldCredentials.TokenVariable] = "hunter-wrong";
        Has(await MigrateAsync(host, "consul", url, Differences), "(403)", "2 not compared.");
        _variables[OldCredentials.TokenVariable] = "hunter";
        Assert.Equal(["consul:locks/ "], await DifferencesAsync(host, "consul", url));
        Has(await MigrateAsync(host, "consul", url, 0, "--exclude", "locks"), "Compared 3 names", "1 left out");

        await PutAsync("config/orders/db/password", "hunter2");
        await PutAsync("config/orders/db/port?flags=4", "1");
        await PutAsync("config/billing,prod/data", "a: ä\nb: 3\n");
        await PutAsync("config/late/a", "1");
        Assert.Equal(
            [
                "consul:config/billing,prod/data b",
                "consul:config/late/a ",
                "consul:config/orders/db/password ",
                "consul:config/orders/db/port Flags",
            ],
            await DifferencesAsync(host, "consul", url, "--prefix", "config")
        );

        async Task PutAsync(string key, string value) =>
            (await host.SendAsync(url, $"PUT /v1/kv/{key}", value)).Is(200);
    }

    [Fact]
    public async Task An_environment_of_Apollo_that_is_kept_apart_is_compared_under_its_own_name()
    {
        Write("ann/a/DEV/a+default+application.properties", "n=1");
        Write("ann/a/DEVELOPMENT/a+default+application.properties", "n=2");
        await using var old = await ReplayServer.StartAsync(static _ =>
            Task.FromResult((200, """{"configurations":{"n":"2"}}"""))
        );
        await using var host = await AdapterHost.StartAsync();

        Assert.Empty(await DifferencesAsync(host, "apollo", old.Url, "--environment", "DEVELOPMENT"));
        Assert.Single(await DifferencesAsync(host, "apollo", old.Url, "--environment", "DEV"));

        await host.CliAsync("migrate", "--from", "apollo", Path.Combine(_files.Path, "export"));
        await host.CliAsync("config", "publish", "--all", "-m", "moved");
        (await host.SendAsync("apollo", "GET /env/DEV/configfiles/a/default/application")).Is(200, "n=1");
        (await host.SendAsync("apollo", "GET /env/DEVELOPMENT/configfiles/a/default/application")).Is(200, "n=2");
    }

    [Theory]
    [InlineData("spring", "orders.yml", "a: 1")]
    [InlineData("nacos", "DEFAULT_GROUP/orders.yaml", "a: 1")]
    [InlineData("apollo", "orders+default+application.properties", "a=1")]
    [InlineData("consul", "kv.json", """[{"key":"config/orders/a","value":"MQ=="}]""")]
    public async Task Nothing_is_compared_with_a_server_that_hangs_redirects_or_is_another_one(
        string system,
        string file,
        string text
    )
    {
        Write(file, text);
        var export = Export.Open(Path.Combine(_files.Path, "export"));
        var status = 0;
        await using var old = await ReplayServer.StartAsync(async request =>
        {
            if (status == 0)
            {
                await new TaskCompletionSource().Task.WaitAsync(request.HttpContext.RequestAborted);
            }

            request.HttpContext.Response.Headers.Location = "/elsewhere";
            return (status, "<html>");
        });

        await AssertSkippedAsync(TimeSpan.FromMilliseconds(100), "does not answer in time");
        status = 307;
        await AssertSkippedAsync(Timeout.InfiniteTimeSpan, "redirects");
        status = 200;
        await AssertSkippedAsync(Timeout.InfiniteTimeSpan, "not one of this system");

        async Task AssertSkippedAsync(TimeSpan timeout, string reason)
        {
            using var client = new OldServerClient(old.Url, timeout);
            var source = SourceSystems.Read(system, export, new());
            var asked = await OldServer.AskAsync(
                client,
                new(static _ => null, []),
                source,
                export,
                new(),
                static _ => { },
                Stop
            );
            var skipped = asked.Compare(new(), new StoredSecrets()).NotCompared;
            Assert.NotEmpty(skipped);
            Assert.All(skipped, one => Has(one.Text, reason));
        }
    }

    /// <summary>Sends one source for the paths with each start, and every plain file.</summary>
    private static Task<ReplayServer> ConfigServerAsync(params (string Start, string Source)[] answers) =>
        ReplayServer.StartAsync(request =>
        {
            var sources = answers
                .Where(one => request.Path.Value!.StartsWith(one.Start, StringComparison.Ordinal))
                .Select(static one => $$"""{"source":{{one.Source}} }""");
            return Task.FromResult((200, $$"""{"propertySources":[{{string.Join(',', sources)}}]}"""));
        });

    private static void Has(string text, params string[] parts) =>
        Assert.All(parts, part => Assert.True(text.Contains(part, StringComparison.Ordinal), $"No '{part}' in {text}"));

    private void Write(string file, string text)
    {
        var path = Path.Combine(_files.Path, "export", file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private async Task<string> MigrateAsync(
        AdapterHost host,
        string system,
        Uri old,
        int exitCode,
        params string[] more
    )
    {
        var start = new CliStart
        {
            Endpoint = host.Server().ClientUrls[0].GetLeftPart(UriPartial.Authority),
            Time = TimeProvider.System,
            Variables = _variables,
        };
        string[] export = ["migrate", "--from", system, Path.Combine(_files.Path, "export"), "--timeout", "60s"];
        var run = await start.RunAsync([.. export, "--compare-with", old.ToString(), "--exit-code", .. more]);
        Assert.True(run.ExitCode == exitCode, run.ToString());
        Assert.DoesNotContain("hunter", run.Out + run.Error, StringComparison.Ordinal);
        return run.Out;
    }

    /// <summary>The name and the key of each difference.</summary>
    private async Task<List<string>> DifferencesAsync(AdapterHost host, string system, Uri old, params string[] more)
    {
        var json = await MigrateAsync(host, system, old, Differences, ["--dry-run", "-o", "json", .. more]);
        var differences = JsonElement.Parse(json).GetProperty("differences").EnumerateArray();
        return [.. differences.Select(static one => $"{one.GetProperty("path")} {one.GetProperty("key")}")];
    }
}
