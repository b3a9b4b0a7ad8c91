using System.Text;
using Concord.Connectors;
using Concord.Resp;

namespace Concord.Tests.Mirrors;

public sealed class RespClientTests
{
    [Fact]
    public async Task The_buffer_of_a_long_answer_is_not_kept_for_short_ones()
    {
        var value = new string('v', 1 << 20);
        using var redis = new Answers($"${value.Length}\r\n{value}\r\n", "+first\r\n+second\r\n", "+third\r\n");
        await using var client = new RespClient(redis) { AnswerBytesMax = 2 << 20 };

        foreach (var expected in (string[])[value, "first", "second", "third"])
        {
            Assert.Equal(expected, (await client.AskAsync((string[])["GET", "k"], default)).Text);
        }

        Assert.InRange(redis.LastBufferBytes, 1, 16 << 10);
    }

    [Theory]
    [InlineData("*1\r\n*4\r\n+\r\n+\r\n+\r\n+\r\n")]
    [InlineData("%2\r\n+\r\n+\r\n+\r\n+\r\n")]
    [InlineData("~4\r\n+\r\n+\r\n+\r\n+\r\n")]
    [InlineData("%1073741824\r\n")]
    public async Task The_values_of_all_lists_count_for_the_limit(string answer)
    {
        using var redis = new Answers(answer);
        await using var client = new RespClient(redis) { ItemsMax = 3 };

        await Assert.ThrowsAsync<RespProtocolException>(() => client.AskAsync((string[])["GET", "k"], default));
    }

    [Fact]
    public async Task A_new_connection_refuses_a_long_answer()
    {
        using var redis = new Answers($"+{new string('v', 20_000)}\r\n");
        await using var client = new RespClient(redis);

        await Assert.ThrowsAsync<RespProtocolException>(() => client.AskAsync((string[])["AUTH", "p"], default));
    }

    [Fact]
    public async Task A_long_error_is_a_fault_of_the_protocol()
    {
        using var redis = new Answers($"-{new string('e', 20_000)}\r\n");
        await using var client = new RespClient(redis) { AnswerBytesMax = 1 << 20 };

        await Assert.ThrowsAsync<RespProtocolException>(() => client.AskAsync((string[])["GET", "k"], default));
    }

    /// <summary>Ignores the commands. A read returns bytes of only one part.</summary>
    private sealed class Answers(params string[] parts) : MemoryStream
    {
        private readonly Queue<string> _parts = new(parts);
        private Memory<byte> _rest;

        public int LastBufferBytes { get; private set; }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            _rest = _rest.IsEmpty ? Encoding.ASCII.GetBytes(_parts.Dequeue()) : _rest;
            var count = Math.Min(buffer.Length, _rest.Length);
            _rest[..count].CopyTo(buffer);
            _rest = _rest[count..];
            LastBufferBytes = buffer.Length;
            return new(count);
        }
    }
}
