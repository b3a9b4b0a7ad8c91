using System.IO.Pipelines;
using Concord.Http.Http2;

namespace Concord.Tests.Hosting;

public sealed class BatchSenderTests
{
    [Fact]
    public void The_short_rest_of_a_long_batch_has_a_short_buffer_when_it_no_longer_counts()
    {
        var (gate, left) = (new Lock(), 135_000);
        (int Length, int Capacity)? released = null;
        BatchSender sender = null!;
        sender = new(new Pipe(new(pauseWriterThreshold: 0)).Writer, socket: null, gate, Fill, Hold);
        lock (gate)
        {
            Fill();
        }

        var rest = left;
        sender.SendNow();

        Assert.InRange(rest, 1, 4096);
        Assert.Equal((rest, 4096), released);

        void Fill()
        {
            var length = sender.Reserve(left);
            sender.Outgoing.Add(new byte[length]);
            left -= length;
        }

        bool Hold(long bytes)
        {
            if (bytes == 0)
            {
                released = (sender.Outgoing.Length, sender.Outgoing.Capacity);
            }

            return true;
        }
    }
}
