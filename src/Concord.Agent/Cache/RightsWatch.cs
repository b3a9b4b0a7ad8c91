using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Agent.Forwarding;
using Concord.Client;
using Google.Protobuf;
using Grpc.Core;
using Etcd = Concord.Protocol.Etcd;

namespace Concord.Agent.Cache;

/// <summary>
/// Deletes the remembered answers when the agent's user loses a permission or a share. A refusal has the same effect,
/// but it comes only if a process asks. Otherwise the agent would hand out such an answer in the next outage, even
/// months later.
/// </summary>
internal sealed class RightsWatch(ConcordClient client, AnswerStore store, TimeProvider time) : BackgroundService
{
    private const string Kind = "Rights";

    /// <summary>One check costs three calls, and one more for each role.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private static readonly Etcd.Permission Everything = new()
    {
        PermType = Etcd.Permission.Types.Type.Readwrite,
        Key = ByteString.CopyFrom(0),
        RangeEnd = ByteString.CopyFrom(0),
    };

    private static readonly Etcd.AuthStatusRequest Question = new();

    private readonly Etcd.Auth.AuthClient _auth = new(client.Invoker);

    /// <summary>
    /// The permissions at the last check, which may have been in an earlier run. If that run has left answers but not
    /// its permissions, the answers may have needed any permission.
    /// </summary>
    private Etcd.AuthRoleGetResponse? _known = store.Recall(Kind, Question, Etcd.AuthRoleGetResponse.Parser)
        ?? (store.HadAnswers ? new() { Perm = { Everything } } : null);

    /// <summary>Compares the permissions with those of the last check. Not to be called concurrently.</summary>
    public async Task LookAsync(CancellationToken stop)
    {
        Etcd.AuthRoleGetResponse present = new();
        try
        {
            present.Perm.Add(await AskAsync(stop));
        }
        catch (ConcordServerException refusal) when (Upstream.IsAboutRights(refusal))
        {
            // The servers do not accept the user, so it has no permission at all.
        }
        catch (Exception error)
            when (error is ConcordException or IOException or UnauthorizedAccessException or CryptographicException)
        {
            // The servers are unreachable, or the certificate is being replaced. The calls of processes report both.
            return;
        }

        if (_known is not null && !present.Perm.Contains(Everything) && _known.Perm.Except(present.Perm).Any())
        {
            store.ForgetAll();
        }

        store.Remember(Kind, Question, _known = present);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        try
        {
            do
            {
                await LookAsync(stoppingToken);
            } while (await timer.WaitForNextTickAsync(stoppingToken));
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The agent is stopping.
        }
    }

    private async Task<IReadOnlyList<Etcd.Permission>> AskAsync(CancellationToken stop)
    {
        try
        {
            // This succeeds only for the role root, and while access control is off.
            await _auth.RoleListAsync(new(), cancellationToken: stop).ResponseAsync;
            return [Everything];
        }
        catch (ConcordServerException refusal) when (refusal.Status == StatusCode.PermissionDenied)
        {
            List<Etcd.Permission> permissions = [];
            var own = await UserNameAsync(client, client.Options.Credentials, client.Options.Tls, stop) ?? "";
            var user = await _auth.UserGetAsync(new() { Name = own }, cancellationToken: stop).ResponseAsync;
            foreach (var name in user.Roles)
            {
                var role = await _auth.RoleGetAsync(new() { Role = name }, cancellationToken: stop).ResponseAsync;
                permissions.AddRange(role.Perm);
            }

            return [.. permissions, .. await SharesAsync(stop)];
        }
    }

    /// <summary>A share is a permission too, so each one is listed as one on a key that stands for it.</summary>
    private async Task<IEnumerable<Etcd.Permission>> SharesAsync(CancellationToken stop) =>
        from share in await client.Sharing.ListAsync(cancellationToken: stop)
        select new Etcd.Permission { Key = ByteString.CopyFromUtf8($"share {share.Application} {share.With}") };

    /// <summary>Only the servers know whom a token stands for.</summary>
    public static async Task<string?> UserNameAsync(
        ConcordClient client,
        ConcordCredentials? credentials,
        ConcordTlsOptions tls,
        CancellationToken stop
    ) =>
        credentials is { IsToken: true }
            ? (await client.Identities.WhoAmIAsync(new(), cancellationToken: stop)).User is [_, ..] user
                ? user
                : null
            : UserName(credentials, tls);

    /// <summary>Without a password, the servers know the user by the common name of its certificate.</summary>
    private static string? UserName(ConcordCredentials? credentials, ConcordTlsOptions tls)
    {
        if (credentials is not null || tls.CertificateFile is not { } file)
        {
            return credentials?.User;
        }

        using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(file));
        return certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
    }
}
