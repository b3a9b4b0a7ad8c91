using Concord.Admission;
using Concord.Api.Compatible;
using Concord.Store;

namespace Concord.Tests.Compatible;

public sealed class SharedAnswersTests
{
    [Fact]
    public void An_answer_is_made_once_for_each_version_and_the_oldest_leaves_a_full_budget()
    {
        var budget = new AdmissionControl(TimeProvider.System, StoreException.Overloaded).Budget(
            new("answers", 100_000)
        );
        using var answers = new SharedAnswers(budget);
        var made = 0;

        Assert.Equal([1, 1, 2], [Get("a", 1), Get("a", 1), Get("a", 2)]);
        Assert.Equal([3, 2, 4, 2, 5], [Get("b", 1), Get("a", 2), Get("c", 1), Get("a", 2), Get("b", 1)]);
        Assert.InRange(budget.Used, 80_000, 100_000);

        int Get(string question, int version) => answers.Get(question, version, () => ++made, static _ => 40_000);
    }
}
