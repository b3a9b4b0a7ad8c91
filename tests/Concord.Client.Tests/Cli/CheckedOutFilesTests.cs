namespace Concord.Tests.Cli;

/// <summary>Files as git and other tools leave them.</summary>
public sealed class CheckedOutFilesTests : TeamTest
{
    private const string Apply = "apply DIR -m files";

    [Theory]
    [InlineData("properties", "a=1", 2)]
    [InlineData("yaml", "a: 1", 2)]
    [InlineData("ini", "a=1", 2)]
    [InlineData("env", "a=1", 2)]
    [InlineData("txt", "a", 0)]
    public async Task Conflict_markers_are_named(string format, string line, int code)
    {
        Write($"shop/prod/a.{format}", $"<<<<<<< ours\r\n{line}\r\n=======\r\n>>>>>>> theirs\r\n");

        Assert.Matches("conflict markers", await RunAsync("validate DIR", code));
        Assert.Matches("conflict markers", await RunAsync(Apply, Math.Max(code, 1)));
        Assert.Matches(
            "conflict markers",
            await RunAsync($"config put shop/dev/a --file DIR/shop/prod/a.{format}", code)
        );
    }

    [Fact]
    public async Task A_migration_notes_conflict_markers()
    {
        Write("shop.properties", "a=1\n>>>>>>> theirs\n");

        Assert.Matches("Line 2 .* conflict markers", await RunAsync("migrate --from spring DIR --dry-run"));
    }

    [Theory]
    [InlineData("prod/a.yaml", "a: |\n  one\n  two\n", 0)]
    [InlineData("prod/a.properties", "# why\na=1\\\n  2\n", 0)]
    [InlineData("schema.json", "{\n}\n", 0)]
    [InlineData("prod/imports.yaml", "- shared\n", 0)]
    [InlineData("prod/imports.json", "[\n\"shared\"]", 0)]
    [InlineData("prod/imports.txt", "shared\n", 0)]
    [InlineData("prod/a.txt", "one\n", 7)]
    public async Task Line_ends_are_a_change_only_inside_a_value(string file, string text, int code)
    {
        Write("shop/prod/b.env", "b=1");
        Write("shared/prod/application.env", "s=1");
        Write($"shop/{file}", text);
        await RunAsync(Apply);

        Write($"shop/{file}", text.ReplaceLineEndings("\r\n"));

        await RunAsync("plan DIR --exit-code", code);
    }

    [Theory]
    [InlineData("""{"feature_management": {"feature_flags": [{"id": "Dark", "enabled": true}]}}""")]
    [InlineData("""{"FeatureManagement": {"Dark": true}}""")]
    [InlineData("""{"FeatureManagement": {"Dark": {"EnabledFor": [{"Name": "AlwaysOn"}]}}}""")]
    public async Task A_flag_file_of_Microsoft_gets_the_command_that_converts_it(string text)
    {
        const string Options = "--application shop --environment prod --force";
        Write("shop/prod/flags.json", text);
        Assert.Matches("gives no flags", await RunAsync("validate DIR"));
        Assert.Matches($"migrate --from azure FILE {Options}", await RunAsync(Apply));

        await RunAsync($"migrate --from azure DIR/shop/prod/flags.json {Options}");
        await RunAsync("config publish shop/prod -m flags");

        Assert.Matches(@"Dark\s+on", await RunAsync("flag eval shop/prod Dark --for ann"));
    }
}
