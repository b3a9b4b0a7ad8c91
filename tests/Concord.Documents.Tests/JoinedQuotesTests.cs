using Concord.Documents.Formats;

namespace Concord.Tests.Documents;

public sealed class JoinedQuotesTests
{
    [Theory]
    [InlineData("B=1\nexport A='it'\\''s'", true)]
    [InlineData("A='two\nlines'\"'\"'s'", true)]
    [InlineData("# A='it'\\''s'", false)]
    [InlineData("A=\"echo 'it'\\''s'\"", false)]
    public void Only_what_earlier_members_refuse_is_found(string text, bool isNew) =>
        Assert.Equal(isNew, JoinedQuotes.AreIn(new(ConfigFormat.Env, text)));
}
