using Concord.Store;

namespace Concord.Tests.Store;

public sealed class CallBatchTests
{
    [Fact]
    public void The_work_of_many_calls_runs_once_when_the_outer_batch_ends()
    {
        var runs = 0;
        Action work = () => runs++;

        using (CallBatch.Begin())
        {
            CallBatch.RunAtEnd(work);
            using (CallBatch.Begin())
            {
                CallBatch.RunAtEnd(work);
            }

            Assert.Equal(0, runs);
        }

        Assert.Equal(1, runs);
        CallBatch.RunAtEnd(work);
        Assert.Equal(2, runs);
    }

    [Fact]
    public void The_work_of_a_second_store_is_not_lost()
    {
        List<string> runs = [];

        using (CallBatch.Begin())
        {
            CallBatch.RunAtEnd(() => runs.Add("first"));
            CallBatch.RunAtEnd(() => runs.Add("second"));
        }

        Assert.Equal(["second", "first"], runs);
    }

    [Fact]
    public void Work_that_begins_further_calls_runs_again_for_them()
    {
        var runs = 0;
        Action? work = null;
        work = () =>
        {
            if (++runs == 1)
            {
                CallBatch.RunAtEnd(work!);
            }
        };

        using (CallBatch.Begin())
        {
            CallBatch.RunAtEnd(work);
        }

        Assert.Equal(2, runs);
    }
}
