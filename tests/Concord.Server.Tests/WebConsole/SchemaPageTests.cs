using System.Net;
using AngleSharp.Dom;
using Concord.Tests.Configs.Rest;

namespace Concord.Tests.WebConsole;

public sealed class SchemaPageTests(RestServer server) : IClassFixture<RestServer>, IDisposable
{
    private readonly Visitor _visitor = new(server.Url);

    public void Dispose() => _visitor.Dispose();

    [Fact]
    public async Task Editing_one_element_of_an_inherited_list_changes_only_that_value()
    {
        await server.ReleaseAsync("lists/default", "yaml", "hosts: [a, b, c]");
        var page = await _visitor.OpenAsync("apps/lists/prod/key?key=hosts:0");
        await _visitor.SubmitAsync(page.Form("apps/lists/prod/key"), "Save draft", HttpStatusCode.OK, ("value", "a2"));

        page = await _visitor.OpenAsync("apps/lists/prod/changes");

        Assert.Equal(["lists/prod 0 instances", "hosts:0", "a", "a2"], Texts(page, ".preview li, .preview td"));
    }

    [Fact]
    public async Task A_saved_schema_describes_the_fields_and_is_not_overwritten_unseen()
    {
        const string Place = "apps/typed/prod/schema";
        const string Schema =
            """{"properties": {"Mode": {"description": "<b>How</b>", "enum": ["a", "b"]}}, "required": ["Host"]}""";
        await server.ReleaseAsync("typed/prod", "yaml", "mode: b");
        var (page, stale) = (await _visitor.OpenAsync(Place), await _visitor.OpenAsync(Place));

        page = await _visitor.SubmitAsync(page.Form(Place), null, HttpStatusCode.OK, ("content", Schema));
        stale = await _visitor.SubmitAsync(
            stale.Form(Place),
            null,
            HttpStatusCode.UnprocessableEntity,
            ("content", "{}")
        );

        Assert.Contains("Host is missing", Texts(page, "td"));
        Assert.Equal(["{}"], Texts(stale, "#content"));
        Assert.Equal(["<b>How</b>"], Texts(await _visitor.OpenAsync("apps/typed/prod"), ".key .under"));
        Assert.Equal(["a", "b"], Texts(await _visitor.OpenAsync("apps/typed/prod/key?key=mode"), "#value option"));
        Assert.Contains("Add a schema", Texts(await _visitor.SubmitAsync(page.Form(Place), "Delete schema"), "h2"));
    }

    private static IEnumerable<string> Texts(IDocument page, string selector) =>
        page.QuerySelectorAll(selector).Select(one => one.TextContent.Trim());
}
