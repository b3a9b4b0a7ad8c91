using Concord.Configuration.Delivery;

namespace Concord.Tests.Configs;

internal sealed class MuteConnection : WatchConnection
{
    protected override ValueTask WriteAsync(int subscription, WatchEvent next) => default;
}
