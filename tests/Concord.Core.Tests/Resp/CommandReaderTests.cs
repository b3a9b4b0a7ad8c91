using System.Buffers;
using System.Text;
using Concord.Resp;
using CsCheck;

namespace Concord.Tests.Resp;

public sealed class CommandReaderTests
{
    [Fact]
    public void Commands_are_the_same_however_their_bytes_are_cut() =>
        Gen.Select(Gen.String[Gen.Char["ab*$\r\n "], 0, 40].Array[1, 12].Array[1, 8], Gen.Int[1, 50])
            .Sample(
                (commands, cut) =>
                {
                    var bytes = commands.SelectMany(Encode).ToArray();
                    using var reader = new CommandReader { Limits = CommandLimits.Readers };
                    var read = new List<string[]>();
                    foreach (var piece in bytes.Chunk(cut))
                    {
                        reader.Append(new(piece));
                        while (reader.TryRead())
                        {
                            read.Add([
                                .. Enumerable.Range(0, reader.Count).Select(i => Encoding.UTF8.GetString(reader[i])),
                            ]);
                        }
                    }

                    Assert.Equal(commands, read);
                    Assert.Equal(0, reader.Waiting);
                }
            );

    [Theory]
    [InlineData("PING\r\n", "PING")]
    [InlineData("\r\n  hget  orders \t a\n", "hget|orders|a")]
    [InlineData("*0\r\n*-1\r\n*1\r\n$4\r\nPING\r\n", "PING")]
    public void Lines_of_words_and_empty_commands_are_taken_as_redis_takes_them(string text, string expected)
    {
        using var reader = new CommandReader();
        reader.Append(new(Encoding.UTF8.GetBytes(text)));

        Assert.True(reader.TryRead());
        Assert.Equal(
            expected,
            string.Join('|', Enumerable.Range(0, reader.Count).Select(i => Encoding.UTF8.GetString(reader[i])))
        );
        Assert.False(reader.TryRead());
    }

    [Theory]
    [InlineData("*2000000000\r\n", "unauthenticated multibulk length")]
    [InlineData("*1\r\n$2000000000\r\n", "unauthenticated bulk length")]
    [InlineData("*1\r\n$-5\r\n", "invalid bulk length")]
    [InlineData("*x\r\n", "invalid multibulk length")]
    [InlineData("*1\r\n:3\r\n", "expected '$', got ':'")]
    [InlineData("*00000000000000000000000000000000000000001\r\n", "too big mbulk count string")]
    public void An_oversized_command_is_refused_before_anything_is_allocated(string text, string expected)
    {
        using var reader = new CommandReader();
        reader.Append(new(Encoding.UTF8.GetBytes(text)));

        Assert.Equal(expected, Assert.Throws<RespProtocolException>(() => reader.TryRead()).Message);
    }

    [Fact]
    public void A_command_that_never_ends_is_refused_at_its_limit()
    {
        using var reader = new CommandReader { Limits = new(1000, 100, 1000) };
        reader.Append(new(Encoding.UTF8.GetBytes("*1000\r\n")));

        Assert.Throws<RespProtocolException>(() =>
        {
            for (var i = 0; i < 1000; i++)
            {
                reader.Append(new(Encoding.UTF8.GetBytes("$10\r\n0123456789\r\n")));
                reader.TryRead();
            }
        });
    }

    [Fact]
    public void A_line_that_never_ends_is_refused_too()
    {
        using var reader = new CommandReader { Limits = CommandLimits.Readers };
        Assert.Throws<RespProtocolException>(() =>
        {
            for (var i = 0; i < 100; i++)
            {
                reader.Append(new ReadOnlySequence<byte>(new byte[1024]));
                reader.TryRead();
            }
        });
    }

    private static byte[] Encode(string[] arguments) =>
        Encoding.UTF8.GetBytes(
            $"*{arguments.Length}\r\n"
                + string.Concat(
                    arguments.Select(argument => $"${Encoding.UTF8.GetByteCount(argument)}\r\n{argument}\r\n")
                )
        );
}
