using System.Net;
using Concord.Replica;
using Concord.Server.Hosting.Logging;
using Concord.Settings;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Concord.Server.Hosting;

/// <summary>
/// Keeps the addresses that need users closed while access control is off. This member refuses to switch it off, but
/// another one may have other flags. The gate acts on whole connections, so it covers each protocol and the bypass.
/// </summary>
internal sealed class AnonymousGate : IDisposable
{
    private readonly LocalReplica _replica;
    private readonly HostLog _log;
    private readonly string _urls;

    /// <summary>It is cancelled just before access control ends.</summary>
    private volatile CancellationTokenSource _protected = new();

    public AnonymousGate(LocalReplica replica, ServerOptions options, ILoggerFactory logging)
    {
        _replica = replica;
        _log = new(logging.CreateLogger("Concord.Server"));
        _urls = string.Join(", ", Exposure.NeedingUsers(options).Select(UrlText.Of));
        replica.BeforeAccessControlSwitches(Switch);
    }

    public static void PutIfNeeded(ListenOptions listen, ServerOptions options)
    {
        var guarded = Exposure
            .NeedingUsers(options)
            .Select(static url => new IPEndPoint(IPAddress.Parse(url.DnsSafeHost), url.Port));
        if (guarded.Contains(listen.IPEndPoint))
        {
            listen.Use(next => listen.ApplicationServices.GetRequiredService<AnonymousGate>().Guard(next));
        }
    }

    public void Dispose() => _protected.Dispose();

    /// <summary>A proxy on this host may speak for other hosts, so the caller's address makes no difference.</summary>
    private ConnectionDelegate Guard(ConnectionDelegate next) =>
        async connection =>
        {
            var ends = _protected.Token;
            using var closing = ends.UnsafeRegister(static open => ((ConnectionContext)open!).Abort(), connection);
            if (!ends.IsCancellationRequested && _replica.View.Auth.IsEnabled)
            {
                await next(connection);
            }
        };

    private void Switch(bool isOn)
    {
        if (isOn)
        {
            _protected = new();
            return;
        }

        _protected.Cancel();
        _log.ClosedToOthers(_urls);
    }
}
