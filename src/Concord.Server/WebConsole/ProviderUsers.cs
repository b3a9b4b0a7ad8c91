using System.Text;
using Concord.AccessControl;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Settings;
using Concord.Store;
using Concord.WebConsole.Identity;
using Grpc.Core;

namespace Concord.Server.WebConsole;

/// <summary>
/// People who sign in at the provider become users like all others, so that the same rules apply to all. Their names
/// have a prefix, so that no account of the provider can take the name of a user of this server. Each sign-in gives
/// them the roles of their groups.
/// </summary>
internal sealed class ProviderUsers(IStore store, ConsoleSessions sessions, AuthRoom room, OidcOptions options)
{
    private const string Accounts = "/concord/console/accounts/";

    private const string NoGroup =
        "None of your groups may use this console. "
        + "The operator of this server can allow a group with --oidc-roles GROUP=ROLE.";

    /// <summary>Returns a session for a person who signs in now.</summary>
    /// <exception cref="RpcException">They may not sign in, or that could not be checked.</exception>
    public async ValueTask<string> SignInAsync(ProvenPerson person, CancellationToken cancellation)
    {
        var name = ConsoleSessions.ProviderPrefix + person.Name;
        if (name.Length > AuthLimits.NameCharactersMax || person.Name.Any(char.IsControl))
        {
            throw Refused(
                $"Your name at the provider cannot be used here: "
                    + $"it has more than {AuthLimits.NameCharactersMax - ConsoleSessions.ProviderPrefix.Length} "
                    + $"characters, or characters that are not allowed."
            );
        }

        var key = Encoding.UTF8.GetBytes(Accounts + name);
        var owner = Encoding.UTF8.GetBytes($"{options.Issuer!.OriginalString} {person.Subject}");
        var roles = options
            .Roles.Where(one => one.Group == OidcOptions.Everybody || person.Groups.Contains(one.Group))
            .Select(static one => one.Role)
            .Distinct()
            .ToList();
        var view = await store.ReadAsync(cancellation).ConfigureAwait(false);
        if (view.Get(key) is null)
        {
            if (roles.Count == 0)
            {
                // Otherwise any account of the provider could take the names of others, and add a key for each.
                throw Refused(person.GroupsProblem ?? NoGroup);
            }

            if (view.Auth.User(name) is not null)
            {
                // This user belonged to somebody who had the name before. Their sessions end with the user. This comes
                // before the claim, because a sign-in can be interrupted between the two writes.
                await ChangeAsync(new DeleteUser(name), cancellation).ConfigureAwait(false);
            }

            await ClaimAsync(key, owner, cancellation).ConfigureAwait(false);
        }

        var auth = await ReadAsOwnerAsync(name, key, owner, cancellation).ConfigureAwait(false);
        var known = roles.FindAll(role => role == AuthNames.Root || auth.Role(role) is not null);

        // This comes before the refusal below: people who may not sign in any more can still have sessions, and those
        // must lose the rights.
        await SetRolesAsync(auth, name, known, cancellation).ConfigureAwait(false);
        if (known.Count == 0)
        {
            throw Refused(
                roles.Count > 0
                    ? $"Your groups give you the role '{roles[0]}', which does not exist here. "
                        + $"The operator of this server can create it with: concord role add {roles[0]}"
                    : person.GroupsProblem ?? NoGroup
            );
        }

        auth = await ReadAsOwnerAsync(name, key, owner, cancellation).ConfigureAwait(false);
        return await sessions.IssueAsync(auth, name, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// A name belongs to the first account that signs in with it. Providers let people change their names, and give
    /// unused names to other people.
    /// </summary>
    private async ValueTask ClaimAsync(byte[] key, byte[] owner, CancellationToken cancellation)
    {
        var claim = new TransactionOperation(
            [new(KeyRange.Single(key), ComparisonTarget.ModRevision, ComparisonResult.Equal) { Number = 0 }],
            [new PutOperation(key, owner)],
            []
        );
        var result = await store
            .ProposeOverQuotaAsync(new WriteCommand(claim) { Caller = Caller.Server }, cancellation)
            .ConfigureAwait(false);
        Check(result.Error);
    }

    /// <summary>Returns the newest users and roles, if the name belongs to this account in the same state.</summary>
    private async ValueTask<AuthState> ReadAsOwnerAsync(
        string name,
        byte[] key,
        byte[] owner,
        CancellationToken cancellation
    )
    {
        var view = await store.ReadAsync(cancellation).ConfigureAwait(false);
        if (view.Get(key)?.Value.Span.SequenceEqual(owner) != true)
        {
            throw Refused(
                $"The name '{name}' belongs to another account of the provider. If that one is gone, "
                    + $"the operator of this server can free the name with: concord kv del {Accounts}{name}"
            );
        }

        return view.Auth;
    }

    private async ValueTask SetRolesAsync(
        AuthState auth,
        string name,
        List<string> roles,
        CancellationToken cancellation
    )
    {
        var user = auth.User(name);
        var changes = new List<AuthChange>();
        if (user is null && roles.Count > 0)
        {
            var add = new AddUser(name, "", HasNoPassword: true);
            changes.Add(room.Refuses(auth, add) ? throw Refused($"Your user cannot be added: {room.Reason}.") : add);
        }

        changes.AddRange((user?.Roles ?? []).Except(roles).Select(role => new RevokeRole(name, role)));
        changes.AddRange(
            roles.Where(role => user?.Roles.Contains(role) != true).Select(role => new GrantRole(name, role))
        );
        foreach (var change in changes)
        {
            await ChangeAsync(change, cancellation).ConfigureAwait(false);
        }
    }

    private async ValueTask ChangeAsync(AuthChange change, CancellationToken cancellation) =>
        Check(
            (
                await store
                    .ProposeAsync(
                        new AuthCommand(change)
                        {
                            Caller = Caller.Server,
                            Audit = AuthAudit.Of(change) with { Reason = "sign-in at the provider" },
                        },
                        cancellation
                    )
                    .ConfigureAwait(false)
            ).Error
        );

    /// <summary>Two tabs that sign in at once do the same work twice.</summary>
    private static void Check(StoreError error)
    {
        if (
            error
            is not (
                StoreError.None
                or StoreError.UserAlreadyExists
                or StoreError.UserNotFound
                or StoreError.RoleNotGranted
            )
        )
        {
            throw new RpcException(new(StatusCode.Unavailable, $"Your user could not be written: {error}. Try again."));
        }
    }

    private static RpcException Refused(string message) => new(new(StatusCode.PermissionDenied, message));
}
