using System.Text;

namespace Concord.Tests.Cli;

/// <summary>'schema check APP/ENV', as a pipeline runs it before a deployment.</summary>
public sealed class EnvironmentSchemaTests : TeamTest
{
    private const string Schema = """{"required": ["host", "port"], "properties": {"port": {"type": "integer"}}}""";

    [Fact]
    public async Task Only_the_named_environment_counts_with_its_defaults_imports_and_overlays()
    {
        await ReleaseAsync("platform/dev", "port=80");
        await ReleaseAsync("platform/default", "other=1");
        await ReleaseFileAsync("orders/default/imports", "yaml", "- platform");
        await ReleaseAsync("orders/default", "host=h");
        await ReleaseAsync("orders/dev", "a=1");
        await ReleaseAsync("orders/prod", "a=1");

        await CheckAsync("orders/development", 0);
        Assert.Matches("\"key\": \"port\"", await CheckAsync("orders/prod -o json", 2));
        Assert.Matches("port is missing", await CheckAsync("orders/default", 2));
        await CheckAsync("orders", 2);

        await ReleaseAsync("orders/dev@zone=eu", "port=${host}");
        Assert.Matches("orders/dev@zone=eu +port must be of type integer", await CheckAsync("orders/dev", 2));
    }

    [Fact]
    public async Task An_environment_that_is_not_published_never_passes()
    {
        await ReleaseAsync("orders/default", "host=h port=1");
        await ReleaseAsync("orders/old", "a=1");
        await RunAsync("config delete orders/old --all");
        await RunAsync("config publish orders/old -m x");
        await RunAsync("config put orders/new a=1");

        foreach (var target in (string[])["orders/pord", "orders/new", "orders/old", "ordres/prod"])
        {
            await CheckAsync(target, 4);
        }

        await CheckAsync("orders/", 2);
    }

    [Fact]
    public async Task It_needs_the_right_to_read_each_layer_and_tells_nothing_about_a_secret()
    {
        await ReleaseAsync("platform/prod", "port=80");
        await ReleaseFileAsync("orders/prod/imports", "yaml", "- platform");
        await ReleaseAsync("orders/prod", "host=hunter2 --secret");
        await ReleaseAsync("orders/prod", "url=x/${host}");
        await ReleaseAsync("orders/dev", "a=1");
        await RunAsync("role grant-config r read orders/prod");

        await CheckAsync("orders/dev", 6, user: "alice");
        await CheckAsync("orders/prod", 6, user: "alice");
        await RunAsync("config share platform --with orders");
        var plain = await CheckAsync("orders/prod", 0, user: "alice");

        foreach (var guess in (string[])["""{"pattern": "^a"}""", """{"maxLength": 3}""", """{"enum": ["a"]}"""])
        {
            var schema = $$"""{"properties": {"host": {{guess}}, "url": {{guess}} } }""";
            Assert.Equal(plain, await CheckAsync("orders/prod", 0, schema, "alice"));
            await CheckAsync("orders/prod", 2, schema);
        }
    }

    [Fact]
    public async Task Keys_need_the_letter_case_of_the_file_unless_it_ignores_case()
    {
        await ReleaseAsync("orders/prod", "host=h Port=1");

        Assert.Matches("Port must be spelt 'port'", await CheckAsync("orders/prod", 2));
        await CheckAsync("orders/prod", 0, Schema.Insert(1, "\"x-ignore-case\": true,"));
        await CheckAsync("orders", 0);
        await RunAsync("schema put orders --file DIR/schema.json");
        await RunAsync("schema check orders/prod");
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_file_from_PowerShell_is_read(string encoding)
    {
        await ReleaseAsync("orders/prod", "host=h");
        await File.WriteAllTextAsync(
            PathOf("schema.json"),
            Schema + "\r\n",
            Encoding.GetEncoding(encoding),
            TestContext.Current.CancellationToken
        );

        Assert.Matches("port is missing", await RunAsync("schema check orders/prod --file DIR/schema.json", 2));
    }

    private Task<string> CheckAsync(string target, int exitCode, string schema = Schema, string user = "root")
    {
        Write("schema.json", schema);
        return RunAsync($"schema check {target} --file DIR/schema.json", exitCode, user);
    }
}
