using Concord.WebConsole.Pages.Documents;

namespace Concord.Tests.WebConsole;

public sealed class TypedKeyTests
{
    [Theory]
    [InlineData("Pricing.Discount", "pricing:discount", true)]
    [InlineData("level:org.hibernate", "Level:org.hibernate", true)]
    [InlineData("level:org.hibernate", "level:org:hibernate", false)]
    [InlineData("Pricing", "Pricing:Discount", false)]
    public void A_key_may_be_typed_with_dots(string typed, string key, bool isSame) =>
        Assert.Equal(isSame, PresentKey.Names(typed, key));

    [Fact]
    public void A_long_key_is_not_copied_for_each_change_of_a_draft()
    {
        var typed = new string('.', 1 << 20);
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.False(PresentKey.Names(typed, "colour"));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, typed.Length);
    }
}
