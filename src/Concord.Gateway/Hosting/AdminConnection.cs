using Microsoft.AspNetCore.Connections;

namespace Concord.Gateway.Hosting;

/// <summary>
/// Marks connections to the address for health and metrics. So the gateway recognises such requests by the address that
/// received them, not by their content.
/// </summary>
internal sealed class AdminConnection
{
    private static readonly AdminConnection It = new();

    public static ConnectionDelegate Mark(ConnectionDelegate next) =>
        connection =>
        {
            connection.Features.Set(It);
            return next(connection);
        };
}
