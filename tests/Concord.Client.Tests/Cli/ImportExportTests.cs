using Concord.Protocol.V1;
using Grpc.Core;
using static Concord.Tests.Cli.Messages;

namespace Concord.Tests.Cli;

public sealed class ImportExportTests : CliTests
{
    [Fact]
    public async Task Import_makes_a_draft_of_each_file_and_skips_what_it_cannot_tell()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        using var directory = new TemporaryDirectory();
        directory.Write("application.json", "{}");
        directory.Write("limits@zone=eu,tier=1.yaml", "a: 1\n");
        directory.Write("notes.md", "no");
        directory.Write(".hidden.json", "no");

        var run = await RunAsync("config", "import", directory.Path, "orders/prod");

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(
            [Id("orders/prod"), Id("orders/prod/limits@zone=eu,tier=1")],
            Server.Configs.Requests.OfType<PutDraftRequest>().Select(request => request.Id)
        );
        Assert.Equal(
            $"skipped: {Path.Combine(directory.Path, "notes.md")}: its format is not clear from its extension\n",
            run.Error
        );
        Assert.EndsWith("2 imported\n", run.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_env_file_of_a_directory_is_left_out_with_the_command_that_takes_it()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        using var directory = new TemporaryDirectory();
        var env = directory.Write(".env", "PASSWORD=x\n");

        var alone = await RunAsync("config", "import", directory.Path, "orders/dev");
        directory.Write("limits.json", "{}");
        var beside = await RunAsync("config", "import", directory.Path, "orders/dev");

        Assert.Equal((2, 0), (alone.ExitCode, beside.ExitCode));
        Assert.Contains($"concord config import {env} orders/dev", alone.Error, StringComparison.Ordinal);
        Assert.Contains($"skipped: {env}: ", beside.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_bad_file_is_shown_and_the_others_are_imported()
    {
        Server.Configs.On<PutDraftRequest>(request =>
            request.Document.Content.Length > 0
                ? DraftOf(request.Id, request.Document)
                : throw FakeConcord.Refusal(
                    StatusCode.InvalidArgument,
                    new()
                    {
                        Code = "malformed_document",
                        Message = "It is empty.",
                        Line = 1,
                        Column = 1,
                    }
                )
        );
        using var directory = new TemporaryDirectory();
        var bad = directory.Write("a.json", "");
        directory.Write("b.json", "{}");

        var run = await RunAsync("config", "import", directory.Path, "orders/prod");
        var json = await RunAsync("config", "import", directory.Path, "orders/prod", "-o", "json");

        Assert.Equal((2, 2), (run.ExitCode, json.ExitCode));
        Assert.StartsWith($"error: It is empty.\n  --> {bad}:1:1\n", run.Error, StringComparison.Ordinal);
        Assert.EndsWith("1 imported, 1 failed\n", run.Out, StringComparison.Ordinal);
        Assert.Contains("\"path\": \"orders/prod/b\"", json.Out, StringComparison.Ordinal);
        Assert.Contains("\"code\": \"malformed_document\"", json.Out, StringComparison.Ordinal);
    }

    /// <summary>
    /// A service reads the configuration 'application' in the environment of its framework. So the files of the
    /// framework are imported there.
    /// </summary>
    [Theory]
    [InlineData("appsettings.json", "orders/default", "orders/default")]
    [InlineData("appsettings.Development.json", "orders/default", "orders/dev")]
    [InlineData("appsettings.Production.json", "orders/prod", "orders/prod")]
    [InlineData("appsettings.Production.json", "orders/Production", "orders/prod")]
    [InlineData("appsettings.Staging.json", "orders/Staging", "orders/staging")]
    [InlineData("appsettings.Staging.json", "orders/default", "orders/staging")]
    [InlineData("application-prod.yml", "orders/default", "orders/prod")]
    [InlineData("application-default.yml", "orders/default", "orders/no-profile")]
    [InlineData("application-rules.json", "orders/default", "orders/default/application-rules")]
    [InlineData(".env", "orders/dev", "orders/dev")]
    [InlineData(".env.production", "orders/default", "orders/prod")]
    [InlineData("limits.toml", "orders/dev", "orders/dev/limits")]
    public async Task Files_of_frameworks_reach_the_service_that_asks_by_default(
        string file,
        string scope,
        string expected
    )
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        Server.Configs.On<GetConfigurationRequest>(_ =>
            throw FakeConcord.Refusal(
                StatusCode.NotFound,
                new() { Code = "unknown_application", Message = "There is none." }
            )
        );
        using var directory = new TemporaryDirectory();

        var run = await RunAsync("config", "import", directory.Write(file, ""), scope);

        Assert.Equal("", run.Error);
        Assert.Equal(Id(expected), Server.Configs.Last<PutDraftRequest>().Id);
    }

    [Fact]
    public async Task Import_shows_which_names_a_service_must_ask_for()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        using var directory = new TemporaryDirectory();
        var limits = directory.Write("limits.json", "{}");
        var application = directory.Write("application.json", "{}");

        var one = await RunOnTerminalAsync("config", "import", limits, "orders/prod");
        var other = await RunOnTerminalAsync("config", "import", application, "orders/prod");

        Assert.Contains("Concord:Names=application,limits", one.Out, StringComparison.Ordinal);
        Assert.DoesNotContain("Concord:Names", other.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_configuration_that_was_imported_under_its_file_name_keeps_that_name()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        Server.Configs.On<GetConfigurationRequest>(request => new GetConfigurationResponse
        {
            Published = new()
            {
                Id = request.Id,
                Document = Json("{}"),
                Release = 3,
            },
        });
        using var directory = new TemporaryDirectory();

        await RunAsync("config", "import", directory.Write("appsettings.json", "{}"), "orders/default");

        Assert.Equal(Id("orders/default/appsettings"), Server.Configs.Last<PutDraftRequest>().Id);
    }

    [Fact]
    public async Task The_env_file_of_one_environment_does_not_replace_the_defaults()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        Server.Configs.On<GetConfigurationRequest>(request => new GetConfigurationResponse
        {
            Draft = DraftOf(request.Id, Json("{}")),
        });
        using var directory = new TemporaryDirectory();

        await RunAsync("config", "import", directory.Write(".env.production", "PASSWORD=x\n"), "orders/default");

        Assert.Equal(Id("orders/prod"), Server.Configs.Last<PutDraftRequest>().Id);
    }

    [Fact]
    public async Task A_part_of_one_file_does_not_replace_that_of_another()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        using var directory = new TemporaryDirectory();
        directory.Write("application.yaml", "db: x\n");
        directory.Write("mail.yaml", "apiVersion: v1\nkind: ConfigMap\ndata:\n  application.json: '{}'\n");

        var run = await RunAsync("config", "import", directory.Path, "orders/prod");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("would both become orders/prod/application", run.Error, StringComparison.Ordinal);
        Assert.Empty(Server.Configs.Requests.OfType<PutDraftRequest>());
    }

    [Fact]
    public async Task An_exported_document_cannot_control_the_terminal()
    {
        Server.Configs.On<GetConfigurationRequest>(request => new GetConfigurationResponse
        {
            Published = new()
            {
                Id = request.Id,
                Document = new() { Format = Format.Text, Content = "red \u001b[31m\n" },
                Release = 1,
            },
        });

        Assert.Equal("red \\u001b[31m\n", (await RunOnTerminalAsync("config", "export", "orders/prod/banner")).Out);
        Assert.Equal("red \u001b[31m\n", (await RunAsync("config", "export", "orders/prod/banner")).Out);
    }

    [Fact]
    public async Task A_file_of_another_environment_is_not_taken_into_this_one()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        Server.Configs.On<GetConfigurationRequest>(_ => new GetConfigurationResponse());
        using var directory = new TemporaryDirectory();
        var file = directory.Write("appsettings.Development.json", "{}");
        directory.Write("appsettings.json", "{}");

        var alone = await RunAsync("config", "import", file, "orders/prod");
        var both = await RunAsync("config", "import", directory.Path, "orders/prod");

        Assert.Equal((2, 0), (alone.ExitCode, both.ExitCode));
        Assert.Contains("is for the environment dev, not prod", alone.Error, StringComparison.Ordinal);
        Assert.Contains($"skipped: {file}: it is for the environment dev", both.Error, StringComparison.Ordinal);
        Assert.Equal(
            [Id("orders/prod")],
            Server.Configs.Requests.OfType<PutDraftRequest>().Select(request => request.Id)
        );
    }

    [Fact]
    public async Task Documents_of_spring_profiles_go_to_their_environments()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));

        // The draft of the first document exists when the others arrive.
        Server.Configs.On<GetConfigurationRequest>(request =>
            Server.Configs.Requests.OfType<PutDraftRequest>().LastOrDefault(put => put.Id.Equals(request.Id)) is { } put
                ? new GetConfigurationResponse { Draft = DraftOf(put.Id, put.Document) }
                : throw FakeConcord.Refusal(
                    StatusCode.NotFound,
                    new() { Code = "unknown_configuration", Message = "There is none." }
                )
        );
        using var directory = new TemporaryDirectory();
        var file = directory.Write(
            "application.yml",
            "# all\nmode: slow\n---\nspring.config.activate.on-profile: cloud\nmode: fast\n---\n"
                + "spring:\n  config:\n    activate:\n      on-profile: [dev, test]\nmode: new\n"
        );

        var run = await RunAsync("config", "import", file, "orders/default");
        var one = await RunAsync("config", "import", file, "orders/prod");

        Assert.Equal((0, 2), (run.ExitCode, one.ExitCode));
        var puts = Server.Configs.Requests.OfType<PutDraftRequest>().ToList();
        Assert.Equal(
            [Id("orders/default"), Id("orders/cloud"), Id("orders/dev"), Id("orders/test")],
            puts.Select(request => request.Id)
        );
        Assert.Equal("# all\nmode: slow\n", puts[0].Document.Content);
        Assert.Contains("(document 2): No environment", one.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("apiVersion: v1\nkind: Secret\ndata: {}\n", "has a Secret of Kubernetes")]
    [InlineData("apiVersion: v1\nkind: List\nitems: [{kind: Secret}]\n", "has a Secret of Kubernetes")]
    [InlineData("apiVersion: v1\nkind: Pod\n---\napiVersion: v1\nkind: Service\n", "has a Pod of")]
    public async Task Documents_that_belong_nowhere_are_refused_with_the_way(string yaml, string expected)
    {
        Server.Configs.On<GetConfigurationRequest>(_ => new GetConfigurationResponse());
        using var directory = new TemporaryDirectory();

        var run = await RunAsync("config", "import", directory.Write("application.yml", yaml), "orders/default");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
        Assert.Contains("remedy:", run.Error, StringComparison.Ordinal);
        Assert.Empty(Server.Configs.Requests.OfType<PutDraftRequest>());
    }

    [Fact]
    public async Task A_document_that_names_the_active_profile_is_for_all_environments()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        using var directory = new TemporaryDirectory();
        var file = directory.Write(
            "application.yml",
            "spring:\n  profiles:\n    active: dev\n---\nspring.config.activate.on-profile: prod\n"
        );

        await RunAsync("config", "import", file, "orders/default");

        Assert.Equal(
            [Id("orders/default"), Id("orders/prod")],
            Server.Configs.Requests.OfType<PutDraftRequest>().Select(request => request.Id)
        );
    }

    [Theory]
    [InlineData("application.properties", "a=1\r\n#---\r\nspring.config.activate.on-profile=prod\r\n", "(document 2)")]
    [InlineData(
        "map.yaml",
        "apiVersion: v1\nkind: ConfigMap\ndata:\n  appsettings.Production.json: '{}'\n",
        "prod, not staging"
    )]
    public async Task Parts_for_another_environment_are_refused(string name, string text, string expected)
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        Server.Configs.On<GetConfigurationRequest>(_ => new GetConfigurationResponse());
        using var directory = new TemporaryDirectory();

        var run = await RunAsync("config", "import", directory.Write(name, text), "orders/staging");

        Assert.Empty(Server.Configs.Requests.OfType<PutDraftRequest>());
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("spring.config.activate.on-profile: prod\n", "orders/default")]
    [InlineData("spring.config.activate.on-profile: dev, prod\n", "orders/prod")]
    [InlineData(
        "apiVersion: v1\nkind: ConfigMap\ndata:\n  application.yml: |\n    spring.config.activate.on-profile: prod\n",
        "orders/default"
    )]
    [InlineData("spring:\n  config:\n    activate:\n      onProfile: prod\n", "orders/default")]
    [InlineData("%YAML 1.2\n---\nspring.config.activate.on-profile: prod\n--- # the end\n", "orders/default")]
    [InlineData("a=1\r\nspring.config.activate.on-profile = prod\r\n", "orders/default", "application.properties")]
    [InlineData("spring.config.activate.on-profile[0]=prod\n", "orders/default", "application.properties")]
    [InlineData("# c\\\nspring.profiles:\\\r\n  pr\\u006fd", "orders/default", "application.properties")]
    [InlineData("spring.config.activate.on-profile[0]: prod\n", "orders/default")]
    [InlineData("spring.config.activate.on-profile: 'prod,'\n", "orders/default")]
    [InlineData("a: &a {spring.profiles: prod}\nb: &b {c: 1}\n<<: [*a]\n<<: *b\n", "orders/default")]
    [InlineData("apiVersion: v1\nkind: ConfigMap\ndata: {DB: x}\n", "orders/default", "application-prod.yml")]
    [InlineData("apiVersion: v1\nkind: ConfigMap\ndata: {.env.production: A=1}\n", "orders/default")]
    [InlineData("""{"apiVersion": "v1", "kind": "ConfigMap", "data": {"A": "1"}}""", "orders/prod", "map.json")]
    public async Task The_profile_of_a_single_document_counts(
        string text,
        string scope,
        string name = "application.yml"
    )
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        Server.Configs.On<GetConfigurationRequest>(_ => new GetConfigurationResponse());
        using var directory = new TemporaryDirectory();

        await RunAsync("config", "import", directory.Write(name, text), scope);

        Assert.Equal(Id("orders/prod"), Assert.Single(Server.Configs.Requests.OfType<PutDraftRequest>()).Id);
    }

    [Theory]
    [InlineData(
        "application-prod.yml",
        "a: 1\n---\nspring.config.activate.on-profile: eu\n",
        "(document 2): No environment"
    )]
    [InlineData("map.yaml", "apiVersion: v1\nkind: ConfigMap\n", "no entries")]
    [InlineData("map.yaml", "apiVersion: v1\nkind: ConfigMap\ndata: {A: b}\nbinaryData: {a.jks: AA==}\n", "a.jks")]
    [InlineData("map.yaml", "apiVersion: v1\nkind: ConfigMap\ndata: {A: {b: c}}\n", "A is not a text")]
    [InlineData("map@zone=eu.yaml", "apiVersion: v1\nkind: ConfigMap\ndata: {A: b}\n", "cannot take the labels")]
    [InlineData("application.yml", "spring.config.activate.on-cloud-platform: kubernetes\n", "on-cloud-platform'")]
    [InlineData("application.properties", "spring.config.activate.on-cloud-platform=heroku", "on-cloud-platform'")]
    public async Task Parts_that_would_be_lost_or_misplaced_are_refused(string name, string text, string expected)
    {
        Server.Configs.On<GetConfigurationRequest>(_ => new GetConfigurationResponse());
        using var directory = new TemporaryDirectory();

        var run = await RunAsync("config", "import", directory.Write(name, text), "orders/default");

        Assert.Empty(Server.Configs.Requests.OfType<PutDraftRequest>());
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_variable_of_a_config_map_may_have_a_name_like_a_file()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        using var directory = new TemporaryDirectory();
        var file = directory.Write(
            "map.yaml",
            "apiVersion: v1\nkind: ConfigMap\ndata:\n  app.env: production\n"
                + "  logging.config: classpath:log.xml\n  motd.txt: hello\n"
        );

        await RunAsync("config", "import", file, "orders/prod");

        Assert.Equal(
            [
                (Id("orders/prod/motd"), "hello"),
                (Id("orders/prod"), "app.env: production\nlogging.config: \"classpath:log.xml\"\n"),
            ],
            Server.Configs.Requests.OfType<PutDraftRequest>().Select(put => (put.Id, put.Document.Content))
        );
    }

    [Fact]
    public async Task A_config_map_gives_its_files_and_its_variables()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        Server.Configs.On<GetConfigurationRequest>(_ => new GetConfigurationResponse());
        using var directory = new TemporaryDirectory();
        var file = directory.Write(
            "map.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: shop\ndata:\n  SHOP__CITY: Bern\n"
                + "  DEBUG: 'false'\n  application.yaml: |\n    mail:\n      host: mx\n  limits.json: '{}'\n"
        );

        await RunAsync("config", "import", file, "orders/prod");

        Assert.Equal(
            [
                (Id("orders/prod"), Format.Yaml, "mail:\n  host: mx\nSHOP:\n  CITY: Bern\nDEBUG: false\n"),
                (Id("orders/prod/limits"), Format.Json, "{}"),
            ],
            Server
                .Configs.Requests.OfType<PutDraftRequest>()
                .Select(request => (request.Id, request.Document.Format, request.Document.Content))
        );
    }

    [Fact]
    public async Task Files_are_read_in_the_encoding_that_they_have()
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        Server.Configs.On<DiffRequest>(_ => new DiffResponse());
        using var directory = new TemporaryDirectory();
        var file = Path.Combine(directory.Path, "a.ini");
        await File.WriteAllBytesAsync(file, [.. "a=1\nb=5 "u8, 0x80], TestContext.Current.CancellationToken);

        var refused = await RunAsync("config", "put", "orders/prod", "--file", file);
        var named = await RunAsync(
            "config",
            "put",
            "orders/prod",
            "--file",
            file,
            "--encoding",
            "windows-1252",
            "--references",
            "keep"
        );

        Assert.Equal((2, 0), (refused.ExitCode, named.ExitCode));
        Assert.Contains("Line 2, column 5.", refused.Error, StringComparison.Ordinal);
        Assert.Equal(
            new Document
            {
                Format = Format.Ini,
                Content = "a=1\nb=5 €",
                References = References.Keep,
            },
            Server.Configs.Last<PutDraftRequest>().Document
        );
    }

    [Fact]
    public async Task A_command_without_an_option_for_the_encoding_does_not_suggest_one()
    {
        using var directory = new TemporaryDirectory();
        var file = Path.Combine(directory.Path, "schema.json");
        await File.WriteAllBytesAsync(file, [0xFC], TestContext.Current.CancellationToken);

        var run = await RunAsync("schema", "put", "orders", "--file", file);

        Assert.Contains("Line 1, column 1. Save it as UTF-8.", run.Error, StringComparison.Ordinal);
    }

    /// <summary>If a request is too large for gRPC, the error looks like that of a busy server.</summary>
    [Fact]
    public async Task A_file_that_is_far_too_large_is_refused_with_the_limit()
    {
        using var directory = new TemporaryDirectory();

        var run = await RunAsync(
            "config",
            "put",
            "orders/prod",
            "--file",
            directory.Write("big.properties", new string('x', 5_000_000)),
            "-o",
            "json"
        );

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("at most 524288 bytes", run.Error, StringComparison.Ordinal);
        Assert.Contains("\"code\": \"too_large\"", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_files_for_one_configuration_are_refused_before_anything_is_written()
    {
        using var directory = new TemporaryDirectory();
        directory.Write("a.json", "{}");
        directory.Write("a.yaml", "");

        var run = await RunAsync("config", "import", directory.Path, "orders/prod");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("would both become orders/prod/a", run.Error, StringComparison.Ordinal);
        Assert.Empty(Server.Configs.Requests);
    }

    [Fact]
    public async Task Import_reads_back_the_files_of_an_export()
    {
        Document[] documents =
        [
            Json("{ \"a\": 1 } "),
            new()
            {
                Format = Format.Properties,
                Content = "# all\na=${b}",
                References = References.Keep,
            },
        ];
        ConfigurationId[] ids = [Id("orders/prod"), Id("orders/prod/limits@zone=eu")];
        Server.Configs.On<ListConfigurationsRequest>(_ => new ListConfigurationsResponse
        {
            Entries = { ids.Select(id => new ListConfigurationsResponse.Types.Entry { Id = id, Release = 3 }) },
        });
        Server.Configs.On<GetConfigurationRequest>(request => new GetConfigurationResponse
        {
            Published = new()
            {
                Id = request.Id,
                Document = documents[Array.IndexOf(ids, request.Id)],
                Release = 3,
            },
        });
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        using var directory = new TemporaryDirectory();
        var to = Path.Combine(directory.Path, "saved");

        var export = await RunAsync("config", "export", "orders/prod", "--to", to);
        await RunAsync("config", "import", to, "orders/prod");

        Assert.Equal(0, export.ExitCode);
        Assert.Equal(
            ids.Zip(documents),
            Server.Configs.Requests.OfType<PutDraftRequest>().Select(request => (request.Id, request.Document))
        );
    }

    [Theory]
    [InlineData("orders/prod/appsettings", Format.Json, "{}", References.Unspecified)]
    [InlineData("orders/prod/appsettings.Staging", Format.Json, "{}", References.Keep)]
    [InlineData("orders/default/application-eu", Format.Yaml, "a: 1\n", References.Unspecified)]
    [InlineData("orders/default/orders", Format.Yaml, "a: 1\n", References.Unspecified)]
    [InlineData("orders/default", Format.Yaml, "spring.config.activate.on-profile: prod\n", References.Unspecified)]
    [InlineData(
        "orders/prod/map",
        Format.Yaml,
        "apiVersion: v1\nkind: ConfigMap\ndata: {A: b}\n",
        References.Unspecified
    )]
    [InlineData("orders/prod/banner", Format.Text, "Welcome to ${shop:name}", References.Fill)]
    public async Task An_export_is_restored_into_an_empty_server_as_it_was(
        string path,
        Format format,
        string text,
        References references
    )
    {
        var document = new Document
        {
            Format = format,
            Content = text,
            References = references,
        };
        Server.Configs.On<ListConfigurationsRequest>(_ => new ListConfigurationsResponse
        {
            Entries =
            {
                new ListConfigurationsResponse.Types.Entry { Id = Id(path), Release = 3 },
            },
        });
        Server.Configs.On<GetConfigurationRequest>(request => new GetConfigurationResponse
        {
            Published = new()
            {
                Id = request.Id,
                Document = document,
                Release = 3,
            },
        });
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        using var directory = new TemporaryDirectory();
        var scope = $"orders/{Id(path).Environment}";
        await RunAsync("config", "export", scope, "--to", directory.Path);
        Server.Configs.On<GetConfigurationRequest>(_ => new GetConfigurationResponse());

        var run = await RunAsync("config", "import", directory.Path, scope);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        var put = Assert.Single(Server.Configs.Requests.OfType<PutDraftRequest>());
        Assert.Equal((Id(path), document), (put.Id, put.Document));
    }

    [Theory]
    [InlineData(References.Keep, true)]
    [InlineData(References.Unspecified, false)]
    public async Task Export_in_json_says_whether_references_are_kept(References references, bool isKept)
    {
        Server.Configs.On<GetConfigurationRequest>(request => new GetConfigurationResponse
        {
            Published = new()
            {
                Id = request.Id,
                Document = new()
                {
                    Format = Format.Text,
                    Content = "${date}",
                    References = references,
                },
                Release = 1,
            },
        });

        var run = await RunAsync("config", "export", "orders/prod/layout", "-o", "json");

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(isKept, run.Out.Contains("\"references\": \"keep\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Export_prints_one_document_as_it_was_written()
    {
        Server.Configs.On<GetConfigurationRequest>(request => new GetConfigurationResponse
        {
            Published = new()
            {
                Id = request.Id,
                Document = new() { Format = Format.Yaml, Content = "# why\na:   1\n" },
                Release = request.Release,
            },
        });

        var run = await RunAsync("config", "export", "orders/prod/limits", "--release", "4");

        Printed("# why\na:   1", run);
        Assert.Equal(4, Server.Configs.Last<GetConfigurationRequest>().Release);
    }

    [Fact]
    public async Task Export_of_a_release_asks_for_the_configurations_of_that_time()
    {
        Server.Configs.On<ListConfigurationsRequest>(_ => new ListConfigurationsResponse());

        await RunAsync("config", "export", "orders/prod", "--release", "4");

        Assert.Equal(4, Server.Configs.Last<ListConfigurationsRequest>().Release);
    }

    [Fact]
    public async Task An_export_has_the_state_of_its_list_although_a_publish_follows()
    {
        Server.Configs.On<ListConfigurationsRequest>(_ => new ListConfigurationsResponse
        {
            Entries =
            {
                new ListConfigurationsResponse.Types.Entry { Id = Id("orders/prod/a"), Release = 3 },
                new ListConfigurationsResponse.Types.Entry { Id = Id("orders/prod/b"), HasDraft = true },
            },
        });
        Server.Configs.On<GetConfigurationRequest>(request => new GetConfigurationResponse
        {
            Published = new()
            {
                Id = request.Id,
                Document = Json(request.Release == 3 ? "{\"old\": 1}" : "{\"new\": 1}"),
                Release = request.Release == 3 ? 3 : 4,
            },
        });

        Printed("{\"old\": 1}", await RunAsync("config", "export", "orders/prod"));
    }

    [Fact]
    public async Task Export_explains_when_there_is_no_configuration_or_more_than_one()
    {
        Server.Configs.On<GetConfigurationRequest>(request =>
            request.Id.Environment == "prod"
                ? new GetConfigurationResponse
                {
                    Published = new()
                    {
                        Id = request.Id,
                        Document = Json("{}"),
                        Release = 1,
                    },
                }
                : new GetConfigurationResponse()
        );
        Server.Configs.On<ListConfigurationsRequest>(_ => new ListConfigurationsResponse
        {
            Entries =
            {
                new ListConfigurationsResponse.Types.Entry { Id = Id("orders/prod/a"), Release = 3 },
                new ListConfigurationsResponse.Types.Entry { Id = Id("orders/prod/b"), Release = 3 },
            },
        });

        var nothing = await RunAsync("config", "export", "orders/dev/limits");
        var both = await RunAsync("config", "export", "orders/prod");

        Assert.Equal((4, 2), (nothing.ExitCode, both.ExitCode));
        Assert.Contains("Nothing is published at orders/dev/limits.", nothing.Error, StringComparison.Ordinal);
        Assert.Contains(
            "There are 2 configurations: orders/prod/a, orders/prod/b.",
            both.Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_name_that_leads_out_of_the_directory_is_not_written()
    {
        var id = Id("orders/prod/x");
        id.Selector["zone"] = "/../../evil";
        Server.Configs.On<ListConfigurationsRequest>(_ => new ListConfigurationsResponse
        {
            Entries =
            {
                new ListConfigurationsResponse.Types.Entry { Id = id, Release = 3 },
            },
        });
        Server.Configs.On<GetConfigurationRequest>(request => new GetConfigurationResponse
        {
            Published = new()
            {
                Id = request.Id,
                Document = Json("{}"),
                Release = 1,
            },
        });
        using var directory = new TemporaryDirectory();

        var run = await RunAsync("config", "export", "orders/prod", "--to", directory.Path);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("cannot be the name of a file", run.Error, StringComparison.Ordinal);
        Assert.Empty(Directory.EnumerateFileSystemEntries(directory.Path));
    }
}
