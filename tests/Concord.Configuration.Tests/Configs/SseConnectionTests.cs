using System.IO.Pipelines;
using Concord.Api.Native.Configs.Rest;

namespace Concord.Tests.Configs;

public sealed class SseConnectionTests
{
    [Fact]
    public async Task A_client_that_leaves_during_a_write_is_no_failure()
    {
        await using var centre = new ConfigCentre();
        await centre.ReleaseAsync("shop/prod", "a=1");
        var pipe = new Pipe();
        await pipe.Reader.CompleteAsync();
        var connection = new SseConnection(pipe.Writer, null, CancellationToken.None);
        centre.Hub.Add(connection);
        await centre.SubscribeAsync(connection, 0, centre.View("shop", "prod").Key);

        await connection.WriteAllAsync(TimeProvider.System);

        Assert.True(connection.Completion.IsCompletedSuccessfully);
    }
}
