using Concord.Server.Hosting.Logging;
using Microsoft.Extensions.Logging;

namespace Concord.Tests.Hosting;

public sealed class ServerLoggingTests
{
    /// <summary>The framework would log the text of every error that is returned to a client.</summary>
    [Fact]
    public void Answers_to_clients_are_not_logged()
    {
        using var logging = ServerLogging.Create(new() { LogLevel = LogLevel.Debug });
        Assert.False(logging.CreateLogger("Grpc.AspNetCore.Server.ServerCallHandler").IsEnabled(LogLevel.Information));
        Assert.True(logging.CreateLogger("Grpc.AspNetCore.Server.ServerCallHandler").IsEnabled(LogLevel.Error));
        Assert.True(logging.CreateLogger("Concord.Server").IsEnabled(LogLevel.Debug));
    }

    /// <summary>Nacos' clients send passwords in the query.</summary>
    [Fact]
    public void Addresses_of_requests_are_not_logged()
    {
        using var logging = ServerLogging.Create(new() { LogLevel = LogLevel.Debug });
        Assert.False(logging.CreateLogger("Microsoft.AspNetCore.Hosting.Diagnostics").IsEnabled(LogLevel.Information));
    }
}
