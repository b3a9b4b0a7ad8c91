using System.Text;
using Concord.Mirrors;

namespace Concord.Tests.Mirrors;

public sealed class RespClientTests
{
    [Fact]
    public async Task The_buffer_of_a_long_answer_is_not_kept_for_short_ones()
    {
        var value = new string('v', 1 << 20);
        using var redis = new Answers($"${value.Length}\r\n{value}\r\n", "+first\r\n+second\r\n", "+third\r\n");
        await using var client = new RespClient(redis);

        foreach (var expected in (string[])[value, "first", "second", "third"])
        {
            Assert.Equal(expected, (await client.AskAsync((string[])["GET", "k"], default)).Text);
        }

        Assert.InRange(redis.LastBufferBytes, 1, 16 << 10);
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
