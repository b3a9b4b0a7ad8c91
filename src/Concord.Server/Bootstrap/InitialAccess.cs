using System.Text;
using Concord.AccessControl;
using Concord.Connectors;
using Concord.Mvcc;
using Concord.Replica;
using Concord.Replica.Stores;
using Concord.Server.Administration;
using Concord.Settings;
using Concord.Store;

namespace Concord.Server.Bootstrap;

/// <summary>
/// Settles whether access control is on, before any port for clients opens. The first leader of a new cluster creates
/// root through the log, because founders that each made their own first state would have different token keys.
/// </summary>
/// <param name="engine">Null if the servers order the changes.</param>
internal sealed partial class InitialAccess(
    LocalReplica replica,
    ClusterEngine? engine,
    ServerOptions options,
    ILoggerFactory logging
)
{
    /// <summary>An election is over before that, so a usual start logs nothing.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = logging.CreateLogger<InitialAccess>();
    private readonly EngineJoining _joining = new(replica, options, new(logging.CreateLogger("Concord.Server.Engine")));

    /// <summary>The hash of root's password, once it is known.</summary>
    private string? _hash;

    /// <summary>With an engine, each try is a write to the store.</summary>
    private TimeSpan AskAgain => TimeSpan.FromMilliseconds(engine is null ? 50 : 500);

    /// <summary>
    /// No member has served clients yet, so none can be locked out. Members announce their addresses when they begin to
    /// serve. With an engine, all of these members may have been replaced, but the record of the store stays.
    /// </summary>
    public bool IsNew =>
        replica.Members.All(static member => member.ClientUrls.Count == 0)
        && (engine is null || replica.View.Get(Encoding.UTF8.GetBytes(EngineRecords.StateKey)) is null);

    /// <summary>Gives a new cluster its root, if the options ask for that.</summary>
    /// <exception cref="FoundingException">The password cannot be used.</exception>
    public async Task CreateRootAsync(CancellationToken cancellation)
    {
        if (!options.FoundsWithRoot || replica.View.Auth.IsEnabled || !IsNew)
        {
            return;
        }

        // All founders report a wrong file at once. In the other modes this server may join, and need not have it.
        _hash = engine is null && !options.BootstrapsAutomatically ? InitialRoot.GivenHash(options) : null;
        await RepeatAsync(TryCreateAsync, cancellation);
        if (!replica.View.Auth.IsEnabled && !replica.HasFailed)
        {
            NotCreated(_logger);
        }
    }

    /// <summary>Whether access control is off. The member first catches up, because it may be behind.</summary>
    public async Task<bool> IsOffAsync(CancellationToken cancellation)
    {
        if (!replica.View.Auth.IsEnabled)
        {
            await RepeatAsync(static (_, _) => Task.FromResult(true), cancellation);
        }

        // A replica that has failed ends the process with its own reason.
        return !replica.View.Auth.IsEnabled && !replica.HasFailed;
    }

    private async Task<bool> TryCreateAsync(KeySpaceView view, CancellationToken cancellation)
    {
        if (view.Auth.IsEnabled || !IsNew)
        {
            return true;
        }

        if (!replica.Status.Leads)
        {
            return false;
        }

        _hash ??= InitialRoot.GivenHash(options) ?? InitialRoot.GeneratedHash(options);
        var changes = InitialRoot.Creation(view.Auth, _hash);
        var creation = new AuthCommand(changes) { Audit = AuthAudit.Of(changes.Changes[^1]) };
        if ((await replica.ProposeAsync(creation, cancellation)).Error is not StoreError.None and var error)
        {
            // The command of an earlier leader may have come first.
            return replica.View.Auth.IsEnabled ? true : throw new FoundingException($"root cannot be created: {error}");
        }

        Created(
            _logger,
            options.InitialRootPasswordFile is { Length: > 0 } given
                ? given
                : Path.Combine(options.DataDir, InitialRoot.GeneratedFile)
        );
        return true;
    }

    /// <summary>Gives the newest state to a step until the step succeeds, or the replica has stopped.</summary>
    private async Task RepeatAsync(
        Func<KeySpaceView, CancellationToken, Task<bool>> step,
        CancellationToken cancellation
    )
    {
        var (began, reported) = (replica.Time.GetTimestamp(), "");
        while (!replica.HasFailed)
        {
            var reason = "this member knows no leader";
            try
            {
                if (replica.LeaderId != 0)
                {
                    if (await step(await replica.ReadAsync(cancellation), cancellation))
                    {
                        return;
                    }

                    reason = "the leader has not created root yet";
                }
                else if (engine is not null)
                {
                    await _joining.StepAsync(engine, cancellation);
                }
            }
            catch (Exception error) when (error is StoreException or VoterStoreException)
            {
                reason = error.Message;
            }

            if (reason != reported && replica.Time.GetElapsedTime(began) > QuietTime)
            {
                Waiting(_logger, reported = reason);
            }

            await Task.Delay(AskAgain, replica.Time, cancellation);
        }
    }

    [LoggerMessage(11010, LogLevel.Information, "Access control is on. The password of root is in {File}")]
    private static partial void Created(ILogger logger, string file);

    [LoggerMessage(
        11011,
        LogLevel.Warning,
        "Root was not created, because the cluster has served clients without access control. Run 'concord auth enable'"
    )]
    private static partial void NotCreated(ILogger logger);

    [LoggerMessage(
        11012,
        LogLevel.Warning,
        "No client is served until the cluster tells whether access control is on: {Reason}. Start the other members"
    )]
    private static partial void Waiting(ILogger logger, string reason);
}
