using System.Net;
using Concord.Tests.Auth;
using Concord.WebConsole.Shared;

namespace Concord.Tests.WebConsole;

public sealed class FilterTests
{
    [Theory]
    [InlineData("Größe", "GRÖ", true)]
    [InlineData("Die Größenänderung", "GRÖßENÄNDERUNG", true)]
    [InlineData("Die Größenänderung", "Grossenanderung", false)]
    [InlineData("Pricing:Discount", "pricing:discount", true)]
    [InlineData("Pricing:Discount", "pricing:discounts", false)]
    [InlineData("\U00010428\U00010428\U00010428 text", "\U00010400\U00010400\U00010400 TEXT", true)]
    [InlineData("", "", true)]
    public void Short_and_long_words_are_found_in_any_case(string text, string word, bool isFound) =>
        Assert.Equal(isFound, Filters.Has(text, word));

    [Theory]
    [InlineData(512, HttpStatusCode.OK)]
    [InlineData(513, HttpStatusCode.UnprocessableEntity)]
    public async Task A_filter_is_at_most_as_long_as_a_key(int characters, HttpStatusCode status)
    {
        await using var server = await AuthServer.StartAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };

        using var page = await http.GetAsync(
            $"/console/apps?q={new string('a', characters)}",
            TestContext.Current.CancellationToken
        );

        Assert.Equal(status, page.StatusCode);
    }
}
