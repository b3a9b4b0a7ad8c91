using System.IO.Pipelines;
using Concord.Http.Calls;
using Microsoft.AspNetCore.Connections;

namespace Concord.Tests.Hosting;

public sealed class CountedBodyTests
{
    [Fact]
    public async Task A_request_is_aborted_before_its_reader_learns_of_a_reset()
    {
        var pipe = new Pipe();
        await pipe.Writer.CompleteAsync(new ConnectionResetException("reset"));
        using var call = new RequestMemory(new(100_000), "here");
        var isAborted = false;
        await using var body = new CountedStream(pipe.Reader.AsStream(), call, 1, () => isAborted = true);

        await Assert.ThrowsAsync<ConnectionResetException>(() =>
            body.CopyToAsync(Stream.Null, TestContext.Current.CancellationToken)
        );

        Assert.True(isAborted);
    }
}
