using Concord.Server.Hosting.Logging;
using Concord.Settings;
using Concord.Store;

namespace Concord.Server.Hosting;

/// <summary>
/// Warns at start about addresses that other hosts can reach without protection (<see cref="Exposure"/>). With
/// <c>--require-protection</c> the server does not start then.
/// </summary>
internal static class ExposureCheck
{
    /// <summary>A member that starts may have to catch up before it knows whether access control is on.</summary>
    private static readonly TimeSpan CatchUpMax = TimeSpan.FromSeconds(10);

    /// <summary>Checks the options, before any address is opened.</summary>
    /// <exception cref="ExposureException">An address would not be protected, and the options forbid that.</exception>
    public static void RequireProtectedAddresses(ServerOptions options) =>
        Require(options, Exposure.OfAddresses(options));

    /// <summary>Checks the data, before the addresses for clients are opened.</summary>
    /// <inheritdoc cref="RequireProtectedAddresses"/>
    public static async Task RequireUsersAsync(ServerOptions options, IStore store, CancellationToken cancellation)
    {
        if (
            options.RequireProtection
            && Exposure.OfMissingUsers(options).Any()
            && !await IsAccessCheckedAsync(store, cancellation)
        )
        {
            Require(options, Exposure.OfMissingUsers(options));
        }
    }

    public static async Task WarnAsync(ServerOptions options, IStore store, HostLog log, CancellationToken cancellation)
    {
        foreach (var problem in Exposure.OfAddresses(options))
        {
            log.Exposed(problem.ToString());
        }

        if (
            Exposure.OfMissingUsers(options).ToList() is { Count: > 0 } open
            && !await IsAccessCheckedAsync(store, cancellation)
            && !cancellation.IsCancellationRequested
        )
        {
            foreach (var problem in open)
            {
                log.Exposed(problem.ToString());
            }
        }
    }

    private static void Require(ServerOptions options, IEnumerable<OptionProblem> found)
    {
        if (options.RequireProtection && found.ToList() is { Count: > 0 } problems)
        {
            throw new ExposureException(problems);
        }
    }

    private static async Task<bool> IsAccessCheckedAsync(IStore store, CancellationToken cancellation)
    {
        if (store.View.Auth.IsEnabled)
        {
            return true;
        }

        using var timeLimit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeLimit.CancelAfter(CatchUpMax);
        try
        {
            return (await store.ReadAsync(timeLimit.Token)).Auth.IsEnabled;
        }
        catch (Exception error) when (error is StoreException or OperationCanceledException)
        {
            // Without a majority, no other member has newer data.
            return store.View.Auth.IsEnabled;
        }
    }
}

/// <summary>The server does not start, because an address would not be protected.</summary>
internal sealed class ExposureException(IEnumerable<OptionProblem> problems)
    : Exception(
        "--require-protection is set, and not everything is protected:"
            + string.Concat(problems.Select(static problem => $"\n  {problem}"))
    );
