using System.Text;
using Concord.Resp;

namespace Concord.Tests.Resp;

public sealed class GlobPatternTests
{
    [Theory]
    [InlineData("*", "", true)]
    [InlineData("orders/*", "orders/prod", true)]
    [InlineData("orders/*", "orders", false)]
    [InlineData("*/p*d", "orders/prod", true)]
    [InlineData("h?llo", "hello", true)]
    [InlineData("h[ae]llo", "hallo", true)]
    [InlineData("h[^e]llo", "hello", false)]
    [InlineData("h[a-c]llo", "hbllo", true)]
    [InlineData("[a-c][a-c]", "ac", true)]
    [InlineData("[a-c]", "d", false)]
    [InlineData("h[c-a]llo", "hbllo", true)]
    [InlineData(@"a\*b", "a*b", true)]
    [InlineData(@"a\*b", "axb", false)]
    [InlineData("[abc", "b", true)]
    [InlineData("a", "", false)]
    [InlineData("", "a", false)]
    public void Patterns_mean_what_they_mean_to_redis(string pattern, string text, bool expected) =>
        Assert.Equal(expected, GlobPattern.Matches(Encoding.UTF8.GetBytes(pattern), Encoding.UTF8.GetBytes(text)));
}
