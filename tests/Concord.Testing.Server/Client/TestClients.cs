using Concord.Client;
using Concord.Client.Configs;
using Concord.Tests.Mirrors;

namespace Concord.Tests.Client;

internal static class TestClients
{
    public static ConfigurationView Orders { get; } = new("orders", "dev");

    /// <summary>
    /// Options for a client that reconnects quickly and uses the endpoints in the given order. On a busy machine, the
    /// first call of a process takes longer than the default limits, and a healthy server would count as dead.
    /// </summary>
    public static ConcordClientOptions Options(params Uri[] endpoints) =>
        new()
        {
            Endpoints = endpoints,
            SpreadOverEndpoints = false,
            ConnectTimeout = Wait.Bound,
            CallTimeout = Wait.Bound,
            BackoffMin = TimeSpan.FromMilliseconds(5),
            BackoffMax = TimeSpan.FromMilliseconds(50),
        };

    /// <summary>An address that refuses connections. The server of another test cannot get its port.</summary>
    public static Uri Dead() => new($"http://127.0.0.1:{ReservedPorts.Next()}");
}
