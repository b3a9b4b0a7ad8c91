using System.Buffers.Binary;
using Concord.Gateway.Admission;
using Concord.Tests.Configs.Rest;
using Microsoft.Extensions.Time.Testing;

namespace Concord.Tests.Gateway;

public sealed class LongListsTests
{
    private const int PrefixBytes = 5;

    private readonly LongLists _lists = new(TestAdmission.Create(), messageBytes: 0, new FakeTimeProvider());

    private static CancellationToken Patience => RestServer.Patience;

    [Theory]
    [InlineData(LongLists.ShortBytes + 1)]
    [InlineData(LongLists.UsualBytes + 1)]
    public async Task A_long_list_waits_until_the_one_before_it_is_received(int bytes)
    {
        using Stream first = Call(bytes),
            second = Call(bytes);
        await first.ReadExactlyAsync(new byte[PrefixBytes + bytes - 1], Patience);

        var waiting = BeginAsync(second, Patience);
        Assert.False(waiting.IsCompleted);

        Assert.Equal(1, await first.ReadAsync(new byte[1], Patience));
        await waiting;
    }

    [Fact]
    public async Task Shorter_lists_do_not_wait_for_longer_ones()
    {
        foreach (var bytes in (int[])[LongLists.UsualBytes + 1, LongLists.UsualBytes, LongLists.ShortBytes])
        {
            await BeginAsync(Call(bytes), Patience);
        }
    }

    [Fact]
    public async Task Calls_that_end_keep_no_place()
    {
        var (reading, ended, cancelled) = (Long(), Long(), Long());
        using var stop = new CancellationTokenSource();
        await BeginAsync(reading, Patience);
        Task[] waiting = [BeginAsync(ended, Patience), BeginAsync(cancelled, stop.Token)];

        await stop.CancelAsync();
        await ended.DisposeAsync();
        await reading.DisposeAsync();

        await waiting[0];
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting[1]);
        await BeginAsync(Long(), Patience);

        Stream Long() => Call(LongLists.UsualBytes + 1);
    }

    private static Task BeginAsync(Stream call, CancellationToken stop) =>
        call.ReadExactlyAsync(new byte[PrefixBytes], stop).AsTask();

    private Stream Call(int bytes)
    {
        var message = new byte[PrefixBytes + bytes];
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), bytes);
        return _lists.Wrap(new MemoryStream(message));
    }
}
