using System.Text;
using Concord.Api.Errors;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Settings;

namespace Concord.Api.Etcd;

/// <summary>
/// Announces that the members will be replaced by the previous minor version of etcd. Concord has nothing to convert
/// for that, because etcd reads a snapshot, and every version from 3.4 on can read it. So there is only the
/// announcement. It is one key that the tools of operators set and delete, and that every member shows in its status.
/// </summary>
public sealed class Downgrades(EtcdStore store)
{
    /// <summary>The value of the key is the target version.</summary>
    private static readonly byte[] Key = "/concord/etcd/downgrade"u8.ToArray();

    private static readonly (int Major, int Minor) Present = Parse(ServerVersion.EtcdApi)!.Value;

    /// <summary>The version of the cluster in answers to downgrade requests, without the patch number.</summary>
    private static string ClusterVersion => $"{Present.Major}.{Present.Minor}";

    public DowngradeInfo Info =>
        store.View.Get(Key) is { } announced
            ? new() { Enabled = true, TargetVersion = Encoding.UTF8.GetString(announced.ValueSpan) }
            : new();

    public async Task<DowngradeResponse> RequestAsync(
        Caller? caller,
        DowngradeRequest request,
        CancellationToken cancellation
    )
    {
        switch (request.Action)
        {
            case DowngradeRequest.Types.DowngradeAction.Validate:
                await ValidateAsync(request.Version, cancellation).ConfigureAwait(false);
                break;
            case DowngradeRequest.Types.DowngradeAction.Enable:
                await EnableAsync(
                        caller,
                        await ValidateAsync(request.Version, cancellation).ConfigureAwait(false),
                        cancellation
                    )
                    .ConfigureAwait(false);
                break;
            case DowngradeRequest.Types.DowngradeAction.Cancel:
                await CancelAsync(caller, cancellation).ConfigureAwait(false);
                break;
            default:
                throw EtcdErrors.UnknownMethod();
        }

        return new DowngradeResponse { Header = store.Header(store.View.Revision), Version = ClusterVersion };
    }

    private async Task<string> ValidateAsync(string version, CancellationToken cancellation)
    {
        var target = Parse(version) ?? throw EtcdErrors.WrongDowngradeVersionFormat();

        // Announcements that others have made before this call count too.
        await store.ReadAsync(serializable: false, cancellation).ConfigureAwait(false);
        if (target != (Present.Major, Present.Minor - 1))
        {
            throw EtcdErrors.InvalidDowngradeTargetVersion();
        }

        return Info.Enabled ? throw EtcdErrors.DowngradeInProcess() : $"{target.Major}.{target.Minor}.0";
    }

    private async Task EnableAsync(Caller? caller, string target, CancellationToken cancellation)
    {
        var nobodyDid = new Comparison(KeyRange.Single(Key), ComparisonTarget.CreateRevision, ComparisonResult.Equal);
        var (result, _) = await store
            .WriteAsync(
                caller,
                new TransactionOperation([nobodyDid], [new PutOperation(Key, Encoding.UTF8.GetBytes(target))], []),
                cancellation
            )
            .ConfigureAwait(false);
        if (!result.Succeeded)
        {
            throw EtcdErrors.DowngradeInProcess();
        }
    }

    private async Task CancelAsync(Caller? caller, CancellationToken cancellation)
    {
        var (result, _) = await store
            .WriteAsync(
                caller,
                new TransactionOperation([], [new DeleteOperation(KeyRange.Single(Key))], []),
                cancellation
            )
            .ConfigureAwait(false);

        // etcd 3.6 only logs this. But the caller should know that there was nothing to cancel.
        if (((DeleteResult)result.Results[0]).Deleted == 0)
        {
            throw EtcdErrors.NoInflightDowngrade();
        }
    }

    /// <summary>The major and minor number of MAJOR.MINOR or MAJOR.MINOR.PATCH, or null for any other text.</summary>
    private static (int Major, int Minor)? Parse(string version)
    {
        // A text with a million dots would fill the memory with its parts.
        var parts = version.AsSpan().Count('.') > 2 ? [] : version.Split('.');
        return
            parts.Length is 2 or 3
            && Array.TrueForAll(parts, part =>
                int.TryParse(
                    part,
                    System.Globalization.NumberStyles.None,
                    System.Globalization.CultureInfo.InvariantCulture,
                    out _
                )
            )
            ? (
                int.Parse(parts[0], System.Globalization.CultureInfo.InvariantCulture),
                int.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture)
            )
            : null;
    }
}
