using Concord.Documents.Formats;
using Concord.Documents.Model;
using Concord.Migration.Planning;
using Concord.Protocol.V1;
using static Concord.Tests.Cli.Messages;

namespace Concord.Tests.Cli;

/// <summary>Imports of several files that override each other in their framework.</summary>
public sealed class ImportLayersTests : CliTests
{
    private const string On = "spring.config.activate.on-profile";
    private const string Map = "apiVersion: v1\nkind: ConfigMap\ndata: ";

    private IEnumerable<PutDraftRequest> Puts => Server.Configs.Requests.OfType<PutDraftRequest>();

    [Theory]
    [InlineData("orders/prod", "application-prod.yml", "orders.yml")]
    [InlineData("orders/default", "orders-prod.yml", "orders.yml")]
    [InlineData("Orders/default", "application.yml", "orders.yml", "orders-prod.yml", "billing.yml")]
    public async Task A_folder_of_spring_cloud_config_is_refused_with_the_option_that_imports_it(
        string scope,
        params string[] names
    )
    {
        using var directory = Folder([.. names.Select(static name => (name, "a: 1\n"))]);

        var run = await RunAsync("config", "import", directory.Path, scope);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("rders/default --spring-cloud", run.Error, StringComparison.Ordinal);
        Assert.Empty(Puts);
    }

    /// <summary>An export writes such folders, and the first release imported them.</summary>
    [Theory]
    [InlineData("orders/default", "orders.yaml")]
    [InlineData("orders/default", "orders-prod.properties")]
    [InlineData("orders/default", "application.yml", "orders-db.yml")]
    [InlineData("orders/prod", "application.yaml", "orders-test.yaml", "orders.yaml")]
    public async Task A_folder_that_may_hold_configurations_is_taken(string scope, params string[] names)
    {
        using var directory = Folder([.. names.Select(static name => (name, "a: 1\n"))]);

        var run = await RunAsync("config", "import", directory.Path, scope);

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(
            names.Select(name => Id($"{scope}/{Path.GetFileNameWithoutExtension(name)}")),
            Puts.Select(static put => put.Id)
        );
    }

    [Theory]
    [InlineData("application-rules.yaml")]
    [InlineData("appsettings.json")]
    [InlineData("appsettings.Production.json")]
    [InlineData("orders-prod.yml")]
    public async Task A_file_goes_to_the_configuration_with_its_name_if_that_exists(string name)
    {
        using var directory = Folder(("application.yml", "{}"), (name, "{}"));
        var path = $"orders/prod/{Path.GetFileNameWithoutExtension(name)}";
        Server.Configs.On<DiffRequest>(_ => new DiffResponse());
        await RunAsync("config", "put", path, "--file", Path.Combine(directory.Path, name));

        var run = await RunAsync("config", "import", directory.Path, "orders/prod");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Equal(2, Puts.Count(put => put.Id.Equals(Id(path))));
        Assert.Single(Puts, static put => put.Id.Equals(Id("orders/prod")));
    }

    [Fact]
    public async Task The_encoding_that_one_file_needs_does_not_change_the_letters_of_another()
    {
        using var directory = Folder(("ascii.ini", "a=b"), ("new.ini", "a=Zürich"));
        await WriteAsync("old.ini", [.. "a="u8, 0xC6]);
        await WriteAsync("older.properties", [.. "a="u8, 0xC6]);
        await WriteAsync("own.xml", [.. "<?xml version='1.0' encoding='iso-8859-1'?><a b='"u8, 0xC6, .. "'/>"u8]);

        var run = await RunAsync("config", "import", directory.Path, "orders/prod", "--encoding", "windows-1251");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("new.ini' is UTF-8 or declares", run.Error, StringComparison.Ordinal);
        Assert.Contains("own.xml' is UTF-8 or declares", run.Error, StringComparison.Ordinal);
        Assert.Equal(["a=b", "a=Ж", "a=Ж"], Puts.Select(static put => put.Document.Content));

        Task WriteAsync(string name, byte[] bytes) =>
            File.WriteAllBytesAsync(Path.Combine(directory.Path, name), bytes, TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_configuration_may_be_named_after_its_application()
    {
        using var directory = Folder(("orders-test.yml", "a: 1\n"));

        await RunAsync("config", "import", Path.Combine(directory.Path, "orders-test.yml"), "orders/default");
        var again = await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal((0, ""), (again.ExitCode, again.Error));
        Assert.Equal(
            [Id("orders/default/orders-test"), Id("orders/default/orders-test")],
            Puts.Select(static put => put.Id)
        );
    }

    [Fact]
    public async Task A_config_map_may_be_named_after_its_application()
    {
        using var directory = Folder(("orders-config.yaml", "apiVersion: v1\nkind: ConfigMap\ndata: {A: b}\n"));

        await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal(Id("orders/default"), Assert.Single(Puts).Id);
    }

    [Fact]
    public async Task A_folder_of_spring_cloud_config_becomes_the_application_and_its_import()
    {
        using var directory = Folder(
            ("application.yml", "pool: {maxSize: 1}\n---\nspring.profiles: dev\n"),
            ("application-prod.yml", "same: 1\ndecided: 1\n"),
            ("orders.properties", "pool.max-size=2\nsame=1\ndecided=2\n"),
            ("orders-prod.yml", "decided: 3\n"),
            ("billing.yml", "a: 1\n")
        );
        Directory.CreateDirectory(Path.Combine(directory.Path, "orders"));

        var run = await RunAsync("config", "import", directory.Path, "orders/default", "--spring-cloud");
        var first = Puts.ToList();
        await RunAsync("config", "import", directory.Path, "orders/default", "--spring-cloud");

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(
            [
                Id("orders/default/imports"),
                Id("shared/default"),
                Id("orders/default"),
                Id("shared/prod"),
                Id("shared/dev"),
                Id("orders/prod"),
            ],
            first.Select(static put => put.Id)
        );
        Assert.Equal("- shared\n", first[0].Document.Content);
        Assert.Equal(first, Puts.Skip(first.Count));
        Assert.Contains("It repeats 'pool:maxSize'", run.Error, StringComparison.Ordinal);
        Assert.Contains("billing.yml: Spring Cloud Config does not read it", run.Error, StringComparison.Ordinal);
        Assert.Contains("orders: subdirectories are not searched", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("orders.yml", "orders/default")]
    [InlineData("billing.yml")]
    public async Task A_malformed_spring_file_fails_alone(string other, params string[] expected)
    {
        using var directory = Folder((other, "a: 1"), ("orders-prod.yml", "a: ["));

        var run = await RunAsync("config", "import", directory.Path, "orders/default", "--spring-cloud");

        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains("orders-prod.yml", run.Error, StringComparison.Ordinal);
        Assert.Contains($"{expected.Length} imported, 1 failed", run.Out, StringComparison.Ordinal);
        Assert.Equal(expected.Select(static path => Id(path)), Puts.Select(static put => put.Id));
    }

    [Theory]
    [InlineData("url: ${host}/a", References.Unspecified)]
    [InlineData("url: ${DB_HOST:db}", References.Keep)]
    public async Task Placeholders_stay_for_spring_if_concord_cannot_fill_them(string text, References expected)
    {
        using var directory = Folder(("application.yml", "host: h"), ("orders.yml", text));

        await RunAsync("config", "import", directory.Path, "orders/default", "--spring-cloud", "--force");

        var put = Assert.Single(Puts, static put => put.Id.Equals(Id("orders/default")));
        Assert.Equal((expected, "*"), (put.Document.References, put.IfMatch));
    }

    [Fact]
    public async Task Files_of_build_tools_are_skipped_and_an_encoding_is_not_guessed()
    {
        using var directory = Folder(("appsettings.json", "{}"), ("bundleconfig.json", "[]"), ("package.json", "{}"));
        await File.WriteAllBytesAsync(
            Path.Combine(directory.Path, "texts.properties"),
            [.. "a="u8, 0xB6, 0xA9],
            TestContext.Current.CancellationToken
        );

        var run = await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal([Id("orders/default")], Puts.Select(static put => put.Id));
        Assert.Contains("--encoding", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{ "sdk": { "version": "10.0.100" } }""", false)]
    [InlineData("""{ "timeout": 5 }""", true)]
    public async Task A_global_json_is_imported_unless_it_belongs_to_the_SDK(string content, bool isImported)
    {
        using var directory = Folder(("appsettings.json", "{}"), ("global.json", content));

        await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal(isImported, Puts.Any(static put => put.Id.Name == "global"));
    }

    [Fact]
    public async Task Config_maps_beside_other_manifests_give_one_document()
    {
        using var directory = Folder(
            ("a.yaml", Map + "{A: 1}\n---\napiVersion: v1\nkind: Service\n"),
            ("b.yaml", Map + "{B: 2}")
        );

        var run = await RunAsync("config", "import", directory.Path, "orders/prod");

        Assert.Equal((Format.Env, "A=1 B=2"), (Assert.Single(Puts).Document.Format, Served("orders/prod")));
        Assert.Contains("Service a: it is not a ConfigMap.", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("application.yml", "a: 1\n---\nb: 2\n", "a=1 b=2")]
    [InlineData("application.yml", On + ": prod\na: 1\nown: 1\n---\na: 2\n", "a=2 own=1")]
    [InlineData("application.yml", "a: 1\n---\n" + On + ": default\na: 2\n", "a=1")]
    [InlineData(
        "application.yml",
        "spring.profiles.group.prod: db\n---\n" + On + ": db\na: 2\n",
        "a=2 spring.profiles.group.prod=db"
    )]
    [InlineData("application.yml", "a: 1\n'%prod':\n  a: 2\n'%dev':\n  b: 2\n", "a=2")]
    [InlineData("application.properties", "a=1\n#---\n" + On + "=prod\nb=2\n#---\n" + On + "=dev\na=3\n", "a=1 b=2")]
    [InlineData("application.properties", "%prod.a=3\n%dev,prod.a=2\n%dev,prod.b=2\n%dev.c=2\na=1\n", "a=3 b=2")]
    [InlineData("map.yaml", Map + "{DB_HOST: live, application.yml: 'db: {host: local}'}", "db:host=live DB_HOST=live")]
    [InlineData("map.yaml", "apiVersion: v1\nkind: List\nitems: [{kind: ConfigMap, data: {A: b}}]", "A=b")]
    public async Task An_environment_gets_what_the_parts_of_a_file_gave_it(string name, string text, string expected)
    {
        using var directory = Folder((name, text));

        var run = await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal((0, expected), (run.ExitCode, Served("orders/prod")));
    }

    [Fact]
    public async Task A_file_of_quarkus_keeps_its_format_and_its_comments()
    {
        using var directory = Folder(("application.properties", "# why\nmail.mock=true\n%prod.mail.mock=false\n"));

        await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal(["# why\nmail.mock=true\n", "mail.mock=false\n"], Puts.Select(static put => put.Document.Content));
    }

    [Theory]
    [InlineData("orders/default", true)]
    [InlineData("orders/default", false)]
    [InlineData("orders/prod", false)]
    public async Task The_lists_of_appsettings_merge_by_element(string scope, bool isTogether)
    {
        using var directory = Folder(
            ("appsettings.json", """{"To": [{"Name": "File", "Path": "a"}, {"Name": "Audit"}], "Other": [1]}"""),
            ("appsettings.Production.json", """{"To": [{"Path": "b"}]}""")
        );
        if (!isTogether)
        {
            await RunAsync("config", "import", Path.Combine(directory.Path, "appsettings.json"), "orders/default");
        }

        await RunAsync(
            "config",
            "import",
            Path.Combine(directory.Path, isTogether ? "" : "appsettings.Production.json"),
            scope
        );

        Assert.Equal([Id("orders/default"), Id("orders/prod")], Puts.Select(static put => put.Id));
        Assert.Equal("Other:0=1 To:0:Name=File To:0:Path=b To:1:Name=Audit", Served("orders/prod"));
    }

    [Theory]
    [InlineData("""{"To": [1]}""", 2)]
    [InlineData("""{"To": 1}""", 0)]
    public async Task A_list_of_appsettings_is_refused_if_the_defaults_cannot_be_read(string json, int exitCode)
    {
        using var directory = Folder(("appsettings.Production.json", json));
        Server.Configs.On<GetConfigurationRequest>(_ =>
            throw FakeConcord.Refusal(
                Grpc.Core.StatusCode.PermissionDenied,
                new() { Code = "permission_denied", Message = "No." }
            )
        );

        var run = await RunAsync("config", "import", directory.Path, "orders/prod");

        Assert.Equal((exitCode, exitCode == 0), (run.ExitCode, Puts.Any()));
        Assert.Equal(exitCode != 0, run.Error.Contains("The list 'To'", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_folder_of_another_systems_export_is_refused_unless_it_is_confirmed()
    {
        using var directory = Folder((".metadata.yml", "metadata: []"), ("limits.yaml", "a: 1"));

        var refused = await RunAsync("config", "import", directory.Path, "orders/prod");
        await RunAsync("config", "import", directory.Path, "orders/prod", "--confirm", "differences");

        Assert.Contains("--from nacos", refused.Error, StringComparison.Ordinal);
        Assert.Equal((2, Id("orders/prod/limits")), (refused.ExitCode, Assert.Single(Puts).Id));
    }

    [Fact]
    public async Task Files_that_need_no_change_stay_as_they_are_written()
    {
        (string, string Text)[] files =
        [
            ("application.yml", "country: no\nserver.port:   80\nurl: ${country}\n"),
            ("application-prod.yml", "server.port: 443\n"),
        ];
        using var directory = Folder(files);

        var run = await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal("", run.Error);
        Assert.Equal(
            files.Select(static file => (file.Text, References.Unspecified)),
            Puts.Select(static put => (put.Document.Content, put.Document.References))
        );
    }

    [Theory]
    [InlineData("spring.config.import: [classpath:db.yml]\n", "'spring.config.import'")]
    [InlineData("spring.profiles.include: common\n", "'spring.profiles.include' adds the profile 'common'")]
    [InlineData("spring.profiles.group.prod: [db]\n", "'spring.profiles.group.prod' adds the profile 'db'")]
    [InlineData("quarkus.config.profile.parent: common\n", "'quarkus:config:profile:parent'")]
    [InlineData("a: 1\n---\n" + On + ": '!prod'\nb: 1\n", "(document 2): Its condition '!prod'")]
    [InlineData("a: 1\n---\nspring.config.activate.on-cloud-platform: heroku\n", "(document 2): It depends on")]
    [InlineData(Map + "{A: 1}\n---\n" + Map + "{A: 2}\n", "'A' has another value")]
    public async Task What_services_would_miss_is_refused_unless_it_is_confirmed(string yaml, string expected)
    {
        using var directory = Folder(("application.yml", yaml));
        string[] import = ["config", "import", Path.Combine(directory.Path, "application.yml"), "orders/default"];

        var refused = await RunAsync(import);
        Assert.Empty(Puts);
        var confirmed = await RunAsync([.. import, "--confirm", "differences"]);

        Assert.Equal((2, 0), (refused.ExitCode, confirmed.ExitCode));
        Assert.Contains("application.yml", refused.Error, StringComparison.Ordinal);
        Assert.Contains(expected, refused.Error.ReplaceLineEndings(" "), StringComparison.Ordinal);
        Assert.NotEmpty(Puts);
    }

    [Fact]
    public async Task The_file_of_a_profile_does_not_drop_the_members_of_its_group()
    {
        using var directory = Folder(
            ("application.yml", "spring.profiles.group.prod: db\n"),
            ("application-db.yml", "host: h\n"),
            ("application-prod.yml", "a: 1\n")
        );

        await RunAsync("config", "import", directory.Path, "orders/default");
        var alone = await RunAsync(
            "config",
            "import",
            Path.Combine(directory.Path, "application-prod.yml"),
            "orders/prod"
        );

        Assert.Equal((2, "a=1 host=h spring.profiles.group.prod=db"), (alone.ExitCode, Served("orders/prod")));
        Assert.Contains("adds the profile 'db'", alone.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Spring_cloud_adds_the_shared_application_to_a_present_list_of_imports()
    {
        using var directory = Folder(("imports.yaml", "- logging\n"), ("application.yml", "a: 1\n"));
        await RunAsync("config", "import", Path.Combine(directory.Path, "imports.yaml"), "orders/default");

        await RunAsync("config", "import", directory.Path, "orders/default", "--spring-cloud");

        Assert.Equal("- logging\n- shared\n", Puts.Last(static put => put.Id.Name == "imports").Document.Content);
    }

    [Theory]
    [InlineData("a: 2\n", 2)]
    [InlineData("added: 2\n", 0)]
    public async Task Spring_cloud_refuses_a_value_that_an_environment_without_a_file_would_hide(
        string present,
        int exitCode
    )
    {
        using var earlier = Folder(("application.yml", present));
        using var directory = Folder(("application-prod.yml", "a: 1\n"), ("orders.yml", "b: 1\n"));
        await RunAsync("config", "import", earlier.Path, "orders/prod");

        var run = await RunAsync("config", "import", directory.Path, "orders/default", "--spring-cloud");

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Equal(exitCode != 0, run.Error.Contains("orders/prod/application, 'a'", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("rules.yaml", "apiVersion: shop/v2\nkind: Rules\nlimit: 5\n")]
    [InlineData("rules.json", """{"apiVersion": "shop/v2", "kind": "Rules", "limit": 5}""")]
    public async Task A_file_with_a_kind_of_its_own_is_a_document(string name, string text)
    {
        using var directory = Folder((name, text));

        var run = await RunAsync("config", "import", directory.Path, "orders/prod");

        Assert.Equal(0, run.ExitCode);
        Assert.Equal([(Id("orders/prod/rules"), text)], Puts.Select(static put => (put.Id, put.Document.Content)));
    }

    [Fact]
    public async Task A_profile_that_spells_a_key_of_the_defaults_in_another_way_overrides_it()
    {
        using var directory = Folder(
            ("application.yml", "pool: {max-size: 1, min-size: 1, hosts: [{host-name: a}]}\n"),
            ("application-prod.properties", "pool.maxSize=2\npool.min-size=2\npool.hosts[0].hostName=b\n")
        );

        await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal("pool:hosts:0:hostName=b pool:max-size=2 pool:maxSize=2 pool:min-size=2", Served("orders/prod"));
    }

    /// <summary>What the drafts give a service, as KEY=VALUE in the order of the keys.</summary>
    private string Served(string environment)
    {
        var state = new TargetState();
        foreach (var put in Puts)
        {
            state.Put(
                ConfigPath.Parse($"{put.Id.Application}/{put.Id.Environment}/{put.Id.Name}"),
                new((ConfigFormat)put.Document.Format, put.Document.Content)
            );
        }

        var settings = state.Effective(ConfigPath.Parse($"{environment}/application"));
        return string.Join(
            ' ',
            settings
                .OrderBy(static one => one.Key, StringComparer.OrdinalIgnoreCase)
                .Select(static one => $"{one.Key}={one.Value.Text}")
        );
    }

    /// <summary>Writes the files, and lets the server remember its drafts.</summary>
    private TemporaryDirectory Folder(params (string Name, string Text)[] files)
    {
        Server.Configs.On<PutDraftRequest>(request => DraftOf(request.Id, request.Document));
        Server.Configs.On<GetConfigurationRequest>(request =>
            Puts.LastOrDefault(put => put.Id.Equals(request.Id)) is { } last
                ? new GetConfigurationResponse { Draft = DraftOf(last.Id, last.Document) }
                : throw FakeConcord.Refusal(
                    Grpc.Core.StatusCode.NotFound,
                    new() { Code = "unknown_configuration", Message = "There is none." }
                )
        );
        var directory = new TemporaryDirectory();
        foreach (var (name, text) in files)
        {
            directory.Write(name, text);
        }

        return directory;
    }
}
