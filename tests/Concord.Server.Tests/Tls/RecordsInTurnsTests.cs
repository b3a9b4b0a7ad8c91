using System.IO.Pipelines;
using Concord.Transport.Streams;

namespace Concord.Tests.Tls;

public sealed class RecordsInTurnsTests
{
    private const int PerTurn = RecordsInTurns.RecordsPerTurn;

    [Theory]
    [InlineData(0, 3)]
    [InlineData(22, 4096)]
    [InlineData(300, 7)]
    [InlineData(300, 100_000)]
    public async Task A_connection_waits_after_a_few_records_however_they_arrive(int length, int partBytes)
    {
        byte[] record = [23, 3, 3, (byte)(length >> 8), (byte)length, .. Enumerable.Repeat((byte)1, length)];
        var sent = Enumerable.Repeat(record, (2 * PerTurn) + 1).SelectMany(static one => one).ToArray();
        var (pipe, cancellation) = (new Pipe(), TestContext.Current.CancellationToken);
        var (received, turns) = (new List<byte>(), new List<int>());
        var reader = new RecordsInTurns(new Transport(pipe.Reader, pipe.Writer), NoteTurn);
        await using var stream = reader.AsStream();
        var (buffer, written) = (new byte[100], 0);

        foreach (var part in sent.Chunk(partBytes))
        {
            await pipe.Writer.WriteAsync(part, cancellation);
            written += part.Length;
            if (written == sent.Length)
            {
                await pipe.Writer.CompleteAsync();
            }

            while (received.Count < written)
            {
                var count = await stream.ReadAsync(buffer, cancellation);
                Assert.NotEqual(0, count);
                received.AddRange(buffer[..count]);
            }
        }

        Assert.Equal(0, await stream.ReadAsync(buffer, cancellation));
        Assert.Equal(sent, received);
        Assert.Equal([PerTurn * record.Length, 2 * PerTurn * record.Length], turns);

        Task NoteTurn()
        {
            turns.Add(received.Count);
            return Task.CompletedTask;
        }
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
