using System.IO.Pipelines;
using Concord.Http;

namespace Concord.Tests.Hosting;

public sealed class ShortReadsTests
{
    private const int Step = ShortReads.NewBytesMax;

    [Theory]
    [InlineData(true, new long[] { Step, Step, 1 })]
    [InlineData(false, new long[] { Step, 2 * Step, (2 * Step) + 1 })]
    public async Task Each_read_adds_a_few_bytes_and_only_the_last_one_reports_the_end(bool consumes, long[] lengths)
    {
        var (pipe, cancellation) = (new Pipe(), TestContext.Current.CancellationToken);
        var reader = new ShortReads(new Transport(pipe.Reader, pipe.Writer));
        await pipe.Writer.WriteAsync(new byte[(2 * Step) + 1], cancellation);
        await pipe.Writer.CompleteAsync();

        foreach (var length in lengths)
        {
            var read = await reader.ReadAsync(cancellation);

            Assert.Equal((length, length == lengths[^1]), (read.Buffer.Length, read.IsCompleted));
            reader.AdvanceTo(consumes ? read.Buffer.End : read.Buffer.Start, read.Buffer.End);
        }
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
