using Concord.Protocol.V1;
using static Concord.Tests.Cli.Messages;

namespace Concord.Tests.Cli;

/// <summary>Imports of several files that override each other in their framework.</summary>
public sealed class ImportLayersTests : CliTests
{
    private IEnumerable<PutDraftRequest> Puts => Server.Configs.Requests.OfType<PutDraftRequest>();

    [Theory]
    [InlineData("orders/prod", "application-prod.yml", "orders.yml")]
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
    [InlineData("orders/default", "orders-prod.yml", "orders.yml")]
    [InlineData("orders/default", "application.yml", "orders-db.yml")]
    [InlineData("orders/prod", "application.yaml", "orders-test.yaml", "orders.yaml")]
    public async Task A_folder_that_may_hold_configurations_is_taken_with_a_note(string scope, params string[] names)
    {
        using var directory = Folder([.. names.Select(static name => (name, "a: 1\n"))]);

        var run = await RunAsync("config", "import", directory.Path, scope);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains($"{directory.Path} orders/default --spring-cloud", run.Error, StringComparison.Ordinal);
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
        using var directory = Folder(("orders.yml", "a: 1\n"));

        var alone = await RunAsync("config", "import", Path.Combine(directory.Path, "orders.yml"), "orders/default");
        var again = await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Contains("--spring-cloud", alone.Error, StringComparison.Ordinal);
        Assert.Equal((0, ""), (again.ExitCode, again.Error));
        Assert.Equal([Id("orders/default/orders"), Id("orders/default/orders")], Puts.Select(static put => put.Id));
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
        const string Map = "apiVersion: v1\nkind: ConfigMap\ndata: ";
        using var directory = Folder(
            ("a.yaml", Map + "{A: 1}\n---\napiVersion: v1\nkind: Service\n"),
            ("b.yaml", Map + "{B: 2}")
        );

        var run = await RunAsync("config", "import", directory.Path, "orders/prod");

        Assert.Equal("A='1'\n\nB='2'\n", Assert.Single(Puts).Document.Content);
        Assert.Contains("The Service in document 2 is left out.", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_key_of_a_profile_that_later_defaults_replace_in_spring_is_named()
    {
        using var directory = Folder(
            (
                "application.yml",
                "spring.config.activate.on-profile: prod\na: 1\nsame: 1\nown: 1\n---\na: 2\nsame: 1\n---\n"
                    + "spring.config.activate.on-profile: dev\na: 3\n"
            )
        );

        var run = await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal(0, run.ExitCode);
        var note = Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains("(document 1): Services will get 'a' of this document", note, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_an_environment_loses_of_a_list_in_appsettings_is_named()
    {
        using var directory = Folder(
            ("appsettings.json", """{"To": [{"Name": "File", "Path": "a"}], "Same": [1], "Own": [1], "No": []}"""),
            ("appsettings.Production.json", """{"to": [{"path": "b"}], "Same": [2, 3], "No": [1]}""")
        );

        var run = await RunAsync("config", "import", directory.Path, "orders/default");
        var json = await RunAsync("config", "import", directory.Path, "orders/default", "-o", "json");

        var note = Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains("will lose 'To[0]:Name'. ", note, StringComparison.Ordinal);
        Assert.Contains("will lose 'To[0]:Name'. ", json.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db: {password: '{cipher}0a1b'}\n", "encrypted text of 'db:password'")]
    [InlineData("spring.config.import: [classpath:db.yml]\n", "does not follow 'spring.config.import'")]
    [InlineData(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: shop}\ndata: {DB: x, application.json: '{}'}\n",
        "Concord:Names=application,shop"
    )]
    public async Task Settings_that_services_would_miss_get_a_note(string yaml, string expected)
    {
        using var directory = Folder(("application.yml", yaml));

        var run = await RunAsync("config", "import", directory.Path, "orders/default");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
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
        Assert.Contains("has the kind 'Rules'", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_profile_that_spells_a_key_of_the_defaults_in_another_way_gets_a_note()
    {
        using var directory = Folder(
            ("application.yml", "pool: {max-size: 1, min-size: 1, hosts: [{host-name: a}]}\n"),
            ("application-prod.properties", "pool.maxSize=2\npool.min-size=2\npool.hosts[0].hostName=b\n")
        );

        var run = await RunAsync("config", "import", directory.Path, "orders/default");

        var note = Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.Contains("'pool:maxSize' does not replace 'pool:max-size'", note, StringComparison.Ordinal);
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
