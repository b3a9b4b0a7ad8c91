using Concord.Admission;
using Concord.Store;

namespace Concord.Tests.Admission;

public sealed class MemoryAccountTests
{
    private readonly MemoryBudget _budget = new("test", 100);

    [Fact]
    public void The_accounts_of_a_client_have_one_share()
    {
        using MemoryAccount first = _budget.Open("a"),
            second = _budget.Open("a"),
            other = _budget.Open("b");
        Assert.True(first.TryGrow(50));

        Assert.False(second.TryGrow(1));
        Assert.True(other.TryGrow(10));
        Assert.True(first.TryResize(20));
        Assert.True(second.TryGrow(1));

        Assert.Equal((31, 21, 1), (_budget.Used, _budget.UsedBy("a"), _budget.Refusals));
    }

    [Fact]
    public void A_closed_account_holds_nothing()
    {
        var account = _budget.Open("a");
        account.TryGrow(10);

        account.Dispose();
        account.TryGrow(10);

        Assert.Equal(0, _budget.Used);
    }

    [Fact]
    public void A_list_that_does_not_fit_is_refused_before_it_is_complete_and_frees_its_bytes()
    {
        using var request = TestAdmission.Request(_budget, "a");

        Assert.Throws<StoreException>(() => request.Retain(Enumerable.Range(0, int.MaxValue), _ => 10).Last());

        Assert.Equal(0, _budget.Used);
    }
}
