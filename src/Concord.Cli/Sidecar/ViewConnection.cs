using Concord.Client;
using Concord.Client.Cache;
using Concord.Client.Subscriptions;

namespace Concord.Cli.Sidecar;

/// <summary>What all followers of a view do in the same way.</summary>
internal static class ViewConnection
{
    public static ConfigCacheFile OpenCache(this SidecarContext context) =>
        new(context.CacheDirectory, context.View, context.Log)
        {
            AllowClearSecrets = context.CachesSecrets,
            SecretsRemedy = "To save them in clear text, add --cache-secrets",
        };

    /// <summary>Waits until the subscription has settings, from a server or from the cache.</summary>
    /// <exception cref="ConcordException">The server refuses, or none answers and nothing is saved.</exception>
    public static async Task WaitForSettingsAsync(
        this SidecarContext context,
        ConfigSubscription subscription,
        CancellationToken stop
    )
    {
        await subscription.FirstAttempt.WaitAsync(stop);
        if (subscription.State.Refusal is { } refusal)
        {
            throw refusal;
        }

        if (subscription.Received is null)
        {
            // A call fails with the exact reason, such as a wrong password. A stream only tries again.
            await context.Call.Client.Configs.GetEffectiveAsync(context.View, cancellationToken: stop);
            await subscription.WaitForServerAsync(stop);
        }
    }

    public static void LogConnection(this SidecarContext context, ConfigSubscription subscription)
    {
        var isConnected = subscription.State.Connected;
        subscription.StateChanged += state =>
        {
            if (Interlocked.Exchange(ref isConnected, state.Connected) != state.Connected)
            {
                context.Log.Note(
                    state.Connected ? "Connected." : $"Disconnected; the settings stay. {state.LastError}"
                );
            }
        };
    }

    public static void WarnOfFallback(this SidecarContext context, SettingsSnapshot saved, string? reason) =>
        context.Log.Warn($"Using the last known good release {saved.Release}. {reason}".TrimEnd());

    /// <summary>The reason for a rejection: one line, without secrets.</summary>
    public static string ReasonOf(this SettingsSnapshot rejected, Exception error) =>
        rejected.Redact($"{error.Message} {(error as CommandException)?.Remedy}".TrimEnd()).ReplaceLineEndings(" ");
}
