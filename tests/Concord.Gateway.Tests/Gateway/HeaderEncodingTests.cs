using System.Text;
using Concord.Gateway.Proxying;

namespace Concord.Tests.Gateway;

public sealed class HeaderEncodingTests
{
    [Fact]
    public void Utf8_is_read_as_utf8() =>
        Assert.Equal("Città 值 😀", HeaderEncoding.Instance.GetString(Encoding.UTF8.GetBytes("Città 值 😀")));

    [Fact]
    public void Any_bytes_are_written_as_they_were_read()
    {
        for (var seed = 0; seed < 5000; seed++)
        {
            var random = new Random(seed);
            var bytes = random.GetItems<byte>([0x41, 0xFC, 0xC3, 0xA0, 0xED, 0xB2, 0x80, 0xF0, 0x9F], random.Next(12));

            Assert.Equal(bytes, HeaderEncoding.Instance.GetBytes(HeaderEncoding.Instance.GetString(bytes.AsSpan())));
        }
    }
}
