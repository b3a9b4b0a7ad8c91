using System.Diagnostics;
using Concord.Resp;

namespace Concord.Connectors;

/// <summary>
/// Asks the Sentinels for the master, and again while the connection is in use. A replaced master keeps acknowledging
/// writes until a Sentinel demotes it, and then discards them.
/// </summary>
internal sealed class RedisSentinels(RedisAddress address) : RedisLocator
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CheckLimit = TimeSpan.FromSeconds(10);

    /// <summary>A connection that was idle waits this long for a check. A busy one never waits.</summary>
    private static readonly TimeSpan IdleWait = TimeSpan.FromMilliseconds(500);

    private Task<bool> _check = Task.FromResult(false);
    private long _checkedAt;
    private long _usedAt;

    private bool IsReplaced => _check is { IsCompletedSuccessfully: true, Result: true };

    public override async Task<RespClient> ConnectAsync(CancellationToken cancellation)
    {
        var client = await FirstAsync(address.Servers, ConnectToMasterAsync, cancellation).ConfigureAwait(false);
        (_check, _checkedAt) = (Task.FromResult(false), Stopwatch.GetTimestamp());
        return client;
    }

    public override async ValueTask<bool> IsReplacedAsync((string Host, int Port) node, CancellationToken cancellation)
    {
        if (_check.IsCompleted && !IsReplaced && Stopwatch.GetElapsedTime(_checkedAt) >= CheckInterval)
        {
            (_check, _checkedAt) = (Task.Run(() => CheckAsync(node), cancellation), Stopwatch.GetTimestamp());
            if (Stopwatch.GetElapsedTime(_usedAt) >= CheckInterval)
            {
                await Task.WhenAny(_check, Task.Delay(IdleWait, cancellation)).ConfigureAwait(false);
            }
        }

        _usedAt = Stopwatch.GetTimestamp();
        return IsReplaced;
    }

    private async Task<bool> CheckAsync((string Host, int Port) node)
    {
        using var limit = new CancellationTokenSource(CheckLimit);
        try
        {
            return await FirstAsync(address.Servers, FindMasterAsync, limit.Token).ConfigureAwait(false) != node;
        }
        catch (Exception error) when (IsFailure(error))
        {
            // A working master stays in use without Sentinels. The next connection reports their failure.
            return false;
        }
    }

    private async Task<RespClient> ConnectToMasterAsync((string Host, int Port) sentinel, CancellationToken stop)
    {
        var master = await FindMasterAsync(sentinel, stop).ConfigureAwait(false);
        return await RedisLogin.ConnectAsync(address, master, stop, RequireMasterAsync).ConfigureAwait(false);
    }

    /// <summary>A replica would confirm an outdated leader. The user of an engine always has INFO.</summary>
    private async Task RequireMasterAsync(RespClient client, CancellationToken stop)
    {
        var info = await client.AskAsync(["INFO", "replication"], stop).ConfigureAwait(false);
        if (info.Text.Contains("role:slave", StringComparison.Ordinal))
        {
            throw new MirrorException(
                $"{address} names {StoreUrl.Show([client.Node])} as the master, but it is a replica.",
                "Wait for the end of the failover."
            )
            {
                IsTransient = true,
            };
        }
    }

    private async Task<(string Host, int Port)> FindMasterAsync(
        (string Host, int Port) sentinel,
        CancellationToken stop
    )
    {
        var login = address with { User = address.SentinelUser, Password = address.SentinelPassword };
        var client = await RedisLogin.OpenAsync(address, sentinel, stop).ConfigureAwait(false);
        await using var closing = client.ConfigureAwait(false);
        var answer = await AskAsync().ConfigureAwait(false);
        if (login.Password.Length == 0 && RedisLogin.CodeOf(answer) is "NOAUTH" or "NOPERM")
        {
            login = address;
            answer = await AskAsync().ConfigureAwait(false);
        }

        if (
            answer.Items is [var host, var port]
            && RedisRedirectException.NodeOf($"{host.Text}:{port.Text}", sentinel.Host) is { } master
        )
        {
            return master;
        }

        var name = StoreUrl.Show([sentinel]);
        throw answer.IsError
            ? new MirrorException(
                $"The Sentinel {name} refuses: {RedisLogin.TextOf(login, answer)}",
                RedisLogin.CodeOf(answer) switch
                {
                    "NOPERM" => "Its user needs +sentinel|get-master-addr-by-name.",
                    _ when answer.Text.Contains("unknown command", StringComparison.Ordinal) =>
                        "It is not a Sentinel. Write the ports of the Sentinels (26379), or redis:// for one Redis.",
                    _ => "If the Sentinels have their own password, end the address with ?sentinel-password=PASSWORD.",
                }
            )
            : new MirrorException(
                $"The Sentinel {name} knows no master '{address.Master}'.",
                "'SENTINEL MASTERS' lists the names."
            );

        Task<RespValue> AskAsync() =>
            client.AskAllAsync(
                [.. RedisLogin.SignIn(login), ["SENTINEL", "get-master-addr-by-name", address.Master!]],
                stop
            );
    }
}
