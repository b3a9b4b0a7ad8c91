using System.Globalization;
using System.Text;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl.Machines;

/// <summary>
/// Stores when machines were last used, and ends the streams of expired tokens. It sleeps while there is no machine.
/// </summary>
public sealed class MachineKeeper(IStore store, MachineDirectory directory, AuthWriter writer, TimeProvider time)
    : BackgroundService
{
    /// <summary>A machine causes one write in this time, however many instances use it.</summary>
    private const long UsePrecisionMs = 10 * 60_000;

    private const int UsesPerWrite = 100;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public async Task SweepAsync(CancellationToken cancellation)
    {
        var machines = directory.Current;
        if (machines.State.IsEnabled && store.LeaderId == store.Status.MemberId)
        {
            var now = time.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var token in machines.ByUser.Values)
            {
                if (token.Credential.TokenHash is not null && token.Credential.IsExpiredAt(now))
                {
                    await ExpireAsync(machines, token, cancellation);
                }
            }
        }

        var uses =
            from machine in machines.ByUser.Values
            let used = machine.UsedUnixMs
            where used > 0 && used - machine.StoredUse(store.View) >= UsePrecisionMs
            select new PutOperation(
                machine.LastUseKey,
                Encoding.UTF8.GetBytes(used.ToString(CultureInfo.InvariantCulture))
            );
        foreach (var puts in uses.Chunk(UsesPerWrite))
        {
            var write = new WriteCommand(new TransactionOperation([], puts, [])) { Caller = Caller.Server };
            await store.ProposeOverQuotaAsync(write, cancellation);
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        new StoreFollower(store, time, directory.Log.SweepFailed).RepeatAsync(KeepAsync, stoppingToken);

    private async Task KeepAsync(CancellationToken stoppingToken)
    {
        var change = store.AuthChange;
        await (
            directory.Current.ByUser.Count == 0
                ? change.WaitAsync(stoppingToken)
                : Task.Delay(Interval, time, stoppingToken)
        );
        try
        {
            await SweepAsync(stoppingToken);
        }
        catch (Exception error) when (error is StoreException or IdentityException)
        {
            directory.Log.NotWritten(error.Message);
        }
    }

    /// <summary>Replaces the user by one without a hash. Every stream ends then, as after a new password.</summary>
    private Task ExpireAsync(MachineSet machines, Machine token, CancellationToken cancellation)
    {
        // The command runs as the token and needs no permission. So it fails only if the token was replaced meanwhile.
        var itself = machines.CallerOf(token) with { Required = [new(Access.None, KeyRange.All)] };
        var expired = token.Credential with { TokenHash = null };
        return writer.CommitAsync(
            itself,
            [new DeleteUser(token.User), .. expired.ToAdd(token.User, machines.RolesOf(token))],
            new("token.expire", token.Name),
            cancellation
        );
    }
}
