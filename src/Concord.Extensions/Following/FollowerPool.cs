using Concord.Client;
using Concord.Extensions.Status;
using Microsoft.Extensions.Logging;

namespace Concord.Extensions.Following;

/// <summary>
/// The followers and clients of this process. They are counted, because a configuration may be built many times, each
/// time with new providers. Providers of the same view share one follower, and followers of the same servers share one
/// connection.
/// </summary>
internal static class FollowerPool
{
    private static readonly Lock Gate = new();
    private static readonly Dictionary<FollowerKey, Entry<ConfigFollower>> Followers = [];
    private static readonly Dictionary<ClientKey, Entry<ConcordClient>> Clients = [];

    /// <summary>The subscriptions that are ending. The lock guards it.</summary>
    private static Task? _ending;

    public static StartupLog Log { get; } = new();

    public static IReadOnlyList<ConfigFollower> All
    {
        get
        {
            lock (Gate)
            {
                return [.. Followers.Values.Select(entry => entry.Value)];
            }
        }
    }

    public static ConfigFollower Acquire(FollowerSettings settings)
    {
        ExtensionsTelemetry.Start();
        lock (Gate)
        {
            if (Followers.TryGetValue(settings.Key, out var entry))
            {
                entry.Users++;
                return entry.Value;
            }

            var client = AcquireClient_NeedsGate(settings);
            try
            {
                var follower = new ConfigFollower(settings, client);
                Followers.Add(settings.Key, new Entry<ConfigFollower>(follower));
                return follower;
            }
            catch
            {
                ReleaseClient_NeedsGate(settings.Client);
                throw;
            }
        }
    }

    /// <summary>A client on the connection of the followers with this key. Null if there are none.</summary>
    public static ConcordClient? ShareConnection(ClientKey key, ILoggerFactory logs)
    {
        lock (Gate)
        {
            return Clients.GetValueOrDefault(key)?.Value.ShareConnections(logs);
        }
    }

    /// <summary>Ends one use. The last one ends the subscription in the background, without waiting.</summary>
    public static void Release(ConfigFollower follower)
    {
        ConcordClient? client;
        lock (Gate)
        {
            var entry = Followers[follower.Settings.Key];
            if (--entry.Users > 0)
            {
                return;
            }

            Followers.Remove(follower.Settings.Key);
            client = ReleaseClient_NeedsGate(follower.Settings.Client);
        }

        var ending = EndAsync(follower, client);
        lock (Gate)
        {
            if (_ending is null)
            {
                // A host ends right before its process. Without the goodbye, the instance would be listed as lost.
                AppDomain.CurrentDomain.ProcessExit += static (_, _) => _ending!.Wait(TimeSpan.FromMilliseconds(200));
            }

            _ending = _ending is { IsCompleted: false } earlier ? Task.WhenAll(earlier, ending) : ending;
        }
    }

    private static async Task EndAsync(ConfigFollower follower, ConcordClient? client)
    {
        try
        {
            await follower.DisposeAsync().ConfigureAwait(false);
            if (client is not null)
            {
                await client.DisposeAsync().ConfigureAwait(false);
            }
        }
        catch (Exception error)
        {
            ExtensionsLog.EndFailed(Log.CreateLogger("Concord.Configuration"), error, follower.Settings.View);
        }
    }

    private static ConcordClient AcquireClient_NeedsGate(FollowerSettings settings)
    {
        if (Clients.TryGetValue(settings.Client, out var entry))
        {
            entry.Users++;
            return entry.Value;
        }

        var options = new ConcordClientOptions
        {
            Endpoints = settings.Endpoints,
            Tls = settings.Tls,
            Credentials = settings.Credentials,
            LoggerFactory = Log,
        };
        var client = new ConcordClient(settings.ConfigureClient?.Invoke(options) ?? options);
        Clients.Add(settings.Client, new Entry<ConcordClient>(client));
        return client;
    }

    private static ConcordClient? ReleaseClient_NeedsGate(ClientKey key)
    {
        var entry = Clients[key];
        if (--entry.Users > 0)
        {
            return null;
        }

        Clients.Remove(key);
        return entry.Value;
    }

    private sealed class Entry<T>(T value)
    {
        public T Value => value;

        public int Users { get; set; } = 1;
    }
}
