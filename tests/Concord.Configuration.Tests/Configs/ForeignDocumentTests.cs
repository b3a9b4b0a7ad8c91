using Concord.Configuration.Resolution;
using Concord.Documents.Formats;
using Concord.Documents.Model;

namespace Concord.Tests.Configs;

/// <summary>
/// Tests documents with the <c>${…}</c> of other programs. The server decides how to treat it when the document is put,
/// and tells the user.
/// </summary>
public sealed class ForeignDocumentTests
{
    private const string Logback = "<configuration><file>${LOG_PATH:-/tmp}/app.log</file></configuration>";

    [Theory]
    [InlineData(ConfigFormat.Xml, Logback, "file=${LOG_PATH:-/tmp}/app.log")]
    [InlineData(ConfigFormat.Text, "log to ${LOG_PATH:-/tmp} ${\n", "foreign=log to ${LOG_PATH:-/tmp} ${\n")]
    internal async Task A_file_of_another_program_passes_as_it_is(ConfigFormat format, string content, string expected)
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("orders/prod", "a=1\n");

        var draft = await centre.PutAsync("orders/prod/foreign", format, content);
        await centre.PublishAsync("orders/prod");

        Assert.Contains("references 'fill'", Assert.Single(draft.Notes), StringComparison.Ordinal);
        Assert.Equal(content, draft.Record.Content);
        Assert.Equal(expected, centre.Settings("orders", "prod", "", "foreign"));
    }

    /// <summary>
    /// The value has a limit if its references are filled in. A file without references has only the limit of
    /// documents.
    /// </summary>
    [Fact]
    public async Task A_long_file_of_another_program_passes_too()
    {
        await using var centre = new ConfigCentre();
        var content = "${HOME} $${x}" + new string('x', 200_000);

        await centre.Drafts.PutAsync(
            ConfigCentre.Path("orders/prod/script"),
            new ConfigDocument(ConfigFormat.Text, content) { KeepsReferences = true },
            "ann",
            default
        );
        await centre.PublishAsync("orders/prod");

        Assert.Equal(content, Assert.Single(centre.View("orders", "prod", "", "script").Settings).Value);
    }

    [Fact]
    public async Task References_in_xml_and_text_are_filled_in_when_one_of_them_names_a_key()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/default", "db.host=h1\n");
        await centre.PutAsync("orders/default/motd", ConfigFormat.Text, "host ${db.host}");
        await centre.PutAsync("orders/dev", "x=1\n");
        await centre.PublishAsync("orders/default", "orders/dev");
        Assert.Equal(
            "motd=host h1",
            centre.Settings("orders", "dev", "", "application", "motd").Split(' ', 2)[1][..12]
        );

        var draft = await centre.PutAsync("orders/default/motd", ConfigFormat.Text, "${db.hots}");
        Assert.Contains(
            "Publishing will be refused: motd: there is no key 'db.hots'",
            Assert.Single(draft.Notes),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("layout=${longdate} ${message}\n", "longdate")]
    [InlineData("port=${PORT:8080}\n", "PORT:8080")]
    public async Task A_put_warns_when_the_publish_will_be_refused(string content, string missing)
    {
        await using var centre = new ConfigCentre();

        var note = Assert.Single((await centre.PutAsync("orders/prod", content)).Notes);

        Assert.Contains($"'{missing}'", note, StringComparison.Ordinal);
        Assert.Contains("'$${'", note, StringComparison.Ordinal);
        Assert.Contains("references 'keep'", note, StringComparison.Ordinal);
        await ConfigErrors.Of(() => centre.PublishAsync("orders/prod"), ConfigErrorCode.UnresolvedReference, "targets");
    }

    [Fact]
    public async Task Keeping_references_outlasts_a_document_without_any()
    {
        await using var centre = new ConfigCentre();
        var document = new ConfigDocument(ConfigFormat.Json, """{"level": "Info"}""") { KeepsReferences = true };
        await centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod/nlog"), document, "ann", default);
        await centre.PublishAsync("orders/prod");

        await centre.PutAsync("orders/prod/nlog", ConfigFormat.Json, """{"level": "Info", "layout": "${level}"}""");
        await centre.PublishAsync("orders/prod");

        Assert.Equal("layout=${level} level=Info", centre.Settings("orders", "prod", "", "nlog"));
    }

    [Fact]
    public async Task Explain_and_search_show_values_as_their_documents_have_them()
    {
        await using var centre = new ConfigCentre();
        var kept = new ConfigDocument(ConfigFormat.Properties, "a=${date}\nb=${date} $${x}\n")
        {
            KeepsReferences = true,
        };
        await centre.Drafts.PutAsync(ConfigCentre.Path("orders/default"), kept, "ann", default);
        await centre.PutAsync("orders/prod", "a=$${date}\n");
        await centre.PublishAsync("orders/default", "orders/prod");

        var (_, explained, _) = await centre.Reader.ExplainAsync(
            new(new("orders", "prod", ["application"], Labels.Empty)),
            "",
            SettingsPage.All,
            default
        );
        var (found, _) = await centre.Reader.SearchAsync("date", 0, default);

        Assert.Equal(["$${date}", "${date} $${x}"], explained.Select(static one => one.Source.Value));
        Assert.Equal("${date}", Assert.Single(explained[0].Hidden).Value);
        Assert.Equal(["${date}", "${date} $${x}", "$${date}"], found.Select(static one => one.Value));
    }

    [Fact]
    public async Task Keeping_references_is_kept_with_the_configuration()
    {
        await using var centre = new ConfigCentre();
        var document = new ConfigDocument(ConfigFormat.Json, """{"layout": "${longdate}", "own": "$${x}"}""")
        {
            KeepsReferences = true,
        };
        var draft = await centre.Drafts.PutAsync(ConfigCentre.Path("orders/prod/nlog"), document, "ann", default);
        var first = await centre.PublishAsync("orders/prod");

        Assert.Empty(draft.Notes);
        Assert.Equal("layout=${longdate} own=$${x}", centre.Settings("orders", "prod", "", "nlog"));
        Assert.Equal("${longdate}", first.Plan.Changes[0].New);

        await centre.PutAsync("orders/prod/nlog", ConfigFormat.Json, """{"layout": "${shortdate}"}""");
        await centre.PublishAsync("orders/prod");
        Assert.Equal("layout=${shortdate}", centre.Settings("orders", "prod", "", "nlog"));

        await centre.Drafts.EditAsync(
            ConfigCentre.Path("orders/prod/nlog"),
            [KeyValuePair.Create("layout", "${message}")],
            [],
            null,
            "ann",
            default
        );
        await centre.PublishAsync("orders/prod");
        Assert.Equal("layout=${message}", centre.Settings("orders", "prod", "", "nlog"));
    }

    /// <summary>
    /// The name is accepted, because a service may read both. But most services read only 'application'.
    /// </summary>
    [Fact]
    public async Task A_reference_into_another_configuration_gets_one_note()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod/db", "db.host=h1\n");

        var note = Assert.Single((await centre.PutAsync("orders/prod", "url=${db.host}\n")).Notes);

        Assert.Contains("'url' refers to a key of another configuration", note, StringComparison.Ordinal);
        await centre.PublishAsync("orders/prod");
        Assert.Equal("url=${db.host}", centre.Settings("orders", "prod"));
        Assert.Equal("db:host=h1 url=h1", centre.Settings("orders", "prod", "", "db", "application"));
        Assert.Empty((await centre.PutAsync("orders/prod", "url=${db.host}\nx=1\n")).Notes);
    }

    [Fact]
    public async Task A_reference_is_listed_once_although_environments_write_its_group_in_other_cases()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/dev", "DB.port=1\n");
        await centre.PutAsync("orders/test", "Db.port=2\n");

        var note = Assert.Single((await centre.PutAsync("orders/default", "db.host=${host}\n")).Notes);

        Assert.Contains("there is no key 'host' to refer to. Define the key", note, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_note_about_another_configuration_is_not_repeated_for_a_key_in_another_case()
    {
        await using var centre = new ConfigCentre();
        await centre.PutAsync("orders/prod/db", "db.host=h1\n");
        await centre.ReleaseAsync("orders/prod", "url=${db.host}\n");

        Assert.Empty((await centre.PutAsync("orders/prod", "Url=${db.host}\n")).Notes);
    }

    [Fact]
    public async Task A_config_map_is_taken_with_a_word()
    {
        await using var centre = new ConfigCentre();
        var draft = await centre.PutAsync(
            "orders/prod",
            ConfigFormat.Yaml,
            "apiVersion: v1\nkind: ConfigMap\ndata:\n  A: b\n"
        );
        Assert.Contains("concord migrate --from kubernetes", Assert.Single(draft.Notes), StringComparison.Ordinal);
    }
}
