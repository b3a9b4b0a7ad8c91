using Concord.AccessControl;
using Concord.AccessControl.Machines;
using Concord.Api.Errors;
using Concord.Http;
using Concord.Http.Calls;
using Concord.Http.Grpc;
using Concord.Http.InProcess;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Protocol.Etcd;
using Concord.Settings;
using Concord.Store;
using Google.Protobuf;
using Grpc.Core;
using WirePermission = Concord.Protocol.Etcd.Permission;

namespace Concord.Api.Etcd;

/// <summary>
/// The Auth service of etcd. The access control decides who may call it. The service itself only decides what users may
/// see about themselves.
/// </summary>
internal sealed class AuthService(
    EtcdStore store,
    CallerAuthenticator callers,
    PasswordVerifier passwords,
    TokenIssuer tokens,
    TokenKeyRotation keys,
    AuthRoom room,
    AuthWriter writer,
    ServerOptions options
) : Protocol.Etcd.Auth.AuthBase
{
    public override async Task<AuthEnableResponse> AuthEnable(AuthEnableRequest request, ServerCallContext context) =>
        new() { Header = await ChangeAsync(keys.Enabling(), context).ConfigureAwait(false) };

    public override async Task<AuthDisableResponse> AuthDisable(
        AuthDisableRequest request,
        ServerCallContext context
    ) =>
        Exposure.NeedingUsers(options).FirstOrDefault() is { } open
            ? throw EtcdErrors.InvalidChange(
                $"without access control, anybody who reaches {UrlText.Of(open)} would be served; "
                    + "first start all members with --allow-anonymous"
            )
            : new() { Header = await ChangeAsync(new DisableAuth(), context).ConfigureAwait(false) };

    public override async Task<AuthStatusResponse> AuthStatus(AuthStatusRequest request, ServerCallContext context)
    {
        var (view, _, _) = await ReadAsCallerAsync(context).ConfigureAwait(false);
        return new()
        {
            Header = store.Header(view.Revision),
            Enabled = view.Auth.IsEnabled,
            AuthRevision = (ulong)view.Auth.Revision,
        };
    }

    public override async Task<AuthenticateResponse> Authenticate(
        AuthenticateRequest request,
        ServerCallContext context
    )
    {
        store.CheckLeader(context);
        if (MachineTokens.HasShape(request.Password))
        {
            return await AuthenticateMachineAsync(request.Password, context).ConfigureAwait(false);
        }

        try
        {
            var (state, isGood) = await callers
                .CheckPasswordAsync(request.Name, request.Password, AddressOf(context), context.CancellationToken)
                .ConfigureAwait(false);
            if (!state.IsEnabled)
            {
                throw EtcdErrors.AuthNotEnabled();
            }

            if (!isGood)
            {
                throw EtcdErrors.AuthFailed();
            }

            if (!tokens.CanIssue)
            {
                throw EtcdErrors.Unimplemented(
                    "etcdserver: this member has no key to sign tokens (--auth-token without priv-key)"
                );
            }

            state = await keys.RenewAsync(state, context.CancellationToken).ConfigureAwait(false);
            var token = await tokens
                .IssueAsync(state, request.Name, AddressOf(context), context.CancellationToken)
                .ConfigureAwait(false);
            return new() { Header = store.Header(store.View.Revision), Token = token };
        }
        catch (TooManySignInsException)
        {
            throw EtcdErrors.TooManyRequests();
        }
        catch (StoreException exception)
        {
            throw EtcdErrors.From(exception);
        }
    }

    public override async Task<AuthUserAddResponse> UserAdd(AuthUserAddRequest request, ServerCallContext context)
    {
        if (request.Name.Length == 0)
        {
            throw EtcdErrors.UserEmpty();
        }

        CheckName(request.Name);
        var hasNoPassword = request.Options?.NoPassword == true;
        var hash = hasNoPassword
            ? ""
            : await HashAsync(request.Password, request.HashedPassword, context).ConfigureAwait(false);
        return new()
        {
            Header = await ChangeAsync(new AddUser(request.Name, hash, hasNoPassword), context).ConfigureAwait(false),
        };
    }

    public override async Task<AuthUserGetResponse> UserGet(AuthUserGetRequest request, ServerCallContext context)
    {
        var (view, caller, rights) = await ReadAsCallerAsync(context).ConfigureAwait(false);
        if (!rights.IsRoot && caller?.User != request.Name)
        {
            throw EtcdErrors.PermissionDenied();
        }

        var user = view.Auth.User(request.Name) ?? throw EtcdErrors.From(StoreError.UserNotFound);
        var answer = new AuthUserGetResponse { Header = store.Header(view.Revision) };
        answer.Roles.AddRange(user.Roles);
        return answer;
    }

    public override async Task<AuthUserListResponse> UserList(AuthUserListRequest request, ServerCallContext context)
    {
        var count = (await ReadAsRootAsync(context).ConfigureAwait(false)).Auth.Users.Count;
        return await ListAsync(count, context, view => new AuthUserListResponse
            {
                Header = store.Header(view.Revision),
                Users = { view.Auth.Users.Keys },
            })
            .ConfigureAwait(false);
    }

    public override async Task<AuthUserDeleteResponse> UserDelete(
        AuthUserDeleteRequest request,
        ServerCallContext context
    )
    {
        var header = await ChangeAsync(new DeleteUser(request.Name), context).ConfigureAwait(false);
        await FollowUpAsync(writer.EndLeasesAsync(request.Name)).ConfigureAwait(false);
        return new() { Header = header };
    }

    public override async Task<AuthUserChangePasswordResponse> UserChangePassword(
        AuthUserChangePasswordRequest request,
        ServerCallContext context
    )
    {
        var hash = await HashAsync(request.Password, request.HashedPassword, context).ConfigureAwait(false);
        return new()
        {
            Header = await ChangeAsync(new ChangePassword(request.Name, hash), context).ConfigureAwait(false),
        };
    }

    public override async Task<AuthUserGrantRoleResponse> UserGrantRole(
        AuthUserGrantRoleRequest request,
        ServerCallContext context
    ) => new() { Header = await ChangeAsync(new GrantRole(request.User, request.Role), context).ConfigureAwait(false) };

    public override async Task<AuthUserRevokeRoleResponse> UserRevokeRole(
        AuthUserRevokeRoleRequest request,
        ServerCallContext context
    ) =>
        new() { Header = await ChangeAsync(new RevokeRole(request.Name, request.Role), context).ConfigureAwait(false) };

    public override async Task<AuthRoleAddResponse> RoleAdd(AuthRoleAddRequest request, ServerCallContext context)
    {
        if (request.Name.Length == 0)
        {
            throw EtcdErrors.RoleEmpty();
        }

        CheckName(request.Name);
        return new() { Header = await ChangeAsync(new AddRole(request.Name), context).ConfigureAwait(false) };
    }

    public override async Task<AuthRoleGetResponse> RoleGet(AuthRoleGetRequest request, ServerCallContext context)
    {
        var (_, caller, _) = await ReadAsCallerAsync(context).ConfigureAwait(false);
        return await store
            .LongReads.RunAsync(
                () => MayRead(store.View, caller, request.Role) ? PermissionsOf(request.Role) : 0,
                context.GetHttpContext(),
                () => DescribeRole(request, caller, context),
                context.CancellationToken
            )
            .ConfigureAwait(false);

        int PermissionsOf(string role) => store.View.Auth.Role(role)?.Permissions.Count ?? 0;
    }

    private static bool MayRead(KeySpaceView view, Caller? caller, string role)
    {
        EtcdStore.Require(view.Auth.Identify(caller, out var rights));
        return rights!.IsRoot || view.Auth.AccountOf(caller!.User)?.Roles.Contains(role) == true;
    }

    /// <summary>Reads the present state, so that a call keeps no old one while it waits for its place.</summary>
    private AuthRoleGetResponse DescribeRole(AuthRoleGetRequest request, Caller? caller, ServerCallContext context)
    {
        var view = store.View;
        if (!MayRead(view, caller, request.Role))
        {
            throw EtcdErrors.PermissionDenied();
        }

        var role = view.Auth.Role(request.Role) ?? throw EtcdErrors.From(StoreError.RoleNotFound);
        var answer = new AuthRoleGetResponse { Header = store.Header(view.Revision) };
        if (role.Name == AuthNames.Root)
        {
            // This permission is implied. It is not stored.
            answer.Perm.Add(
                new WirePermission { PermType = WirePermission.Types.Type.Readwrite, RangeEnd = ByteString.CopyFrom(0) }
            );
        }
        else
        {
            answer.Perm.AddRange(role.Permissions.Select(Show));
        }

        return Counted(answer, context);
    }

    public override async Task<AuthRoleListResponse> RoleList(AuthRoleListRequest request, ServerCallContext context)
    {
        var count = (await ReadAsRootAsync(context).ConfigureAwait(false)).Auth.Roles.Count;
        return await ListAsync(count, context, view => new AuthRoleListResponse
            {
                Header = store.Header(view.Revision),
                Roles = { view.Auth.Roles.Keys },
            })
            .ConfigureAwait(false);
    }

    public override async Task<AuthRoleDeleteResponse> RoleDelete(
        AuthRoleDeleteRequest request,
        ServerCallContext context
    ) => new() { Header = await ChangeAsync(new DeleteRole(request.Role), context).ConfigureAwait(false) };

    public override async Task<AuthRoleGrantPermissionResponse> RoleGrantPermission(
        AuthRoleGrantPermissionRequest request,
        ServerCallContext context
    )
    {
        var given = request.Perm ?? throw EtcdErrors.PermissionNotGiven();
        var range = new KeyRange(given.Key.Memory, given.RangeEnd.Memory);
        Access? access = given.PermType switch
        {
            WirePermission.Types.Type.Read => Access.Read,
            WirePermission.Types.Type.Write => Access.Write,
            WirePermission.Types.Type.Readwrite => Access.ReadWrite,
            _ => null,
        };

        // A request without a key looks like a permission but grants nothing.
        if (
            access is null
            || given.Key.IsEmpty
            || range.IsEmpty
            || Math.Max(given.Key.Length, given.RangeEnd.Length) > store.Limits.Operations.KeyBytesMax
        )
        {
            throw EtcdErrors.From(StoreError.InvalidAuthManagement);
        }

        return new()
        {
            Header = await ChangeAsync(new GrantPermission(request.Name, new(access.Value, range)), context)
                .ConfigureAwait(false),
        };
    }

    public override async Task<AuthRoleRevokePermissionResponse> RoleRevokePermission(
        AuthRoleRevokePermissionRequest request,
        ServerCallContext context
    ) =>
        new()
        {
            Header = await ChangeAsync(
                    new RevokePermission(request.Role, new(request.Key.Memory, request.RangeEnd.Memory)),
                    context
                )
                .ConfigureAwait(false),
        };

    /// <summary>The framework encodes an answer in one piece, so it counts before that.</summary>
    private static T Counted<T>(T answer, ServerCallContext context)
        where T : IMessage =>
        context
            .GetHttpContext()
            .Features.Get<RequestMemory>()
            ?.TryHoldAnswer(LeanCall.PrefixBytes + answer.CalculateSize()) == false
            ? throw EtcdErrors.TooManyRequests()
            : answer;

    /// <summary>Makes a list of names from the newest state. A long one waits for a place.</summary>
    private ValueTask<T> ListAsync<T>(int count, ServerCallContext context, Func<KeySpaceView, T> list)
        where T : IMessage
    {
        return store.LongReads.RunAsync(
            count > LongReads.FewKeys,
            context.GetHttpContext(),
            List,
            context.CancellationToken
        );

        T List()
        {
            var view = store.View;
            view.RequireRoot(context);
            return Counted(list(view), context);
        }
    }

    private async ValueTask<ResponseHeader> ChangeAsync(AuthChange change, ServerCallContext context)
    {
        var caller = store.Enter(context);
        if (room.Refuses(store.View.Auth, change))
        {
            throw EtcdErrors.NoRoomForUsers(room.Reason);
        }

        var audit = AuthAudit.Of(change).By(context.Context());
        var result = await store
            .ProposeAsync(new AuthCommand(change) { Caller = caller, Audit = audit }, context.CancellationToken)
            .ConfigureAwait(false);
        await FollowUpAsync(writer.KeepOverRestartAsync()).ConfigureAwait(false);
        return store.Header(result.Revision);
    }

    private static async Task FollowUpAsync(Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (StoreException exception)
        {
            throw EtcdErrors.From(exception);
        }
    }

    /// <summary>Returns the token that was sent as a password. So nothing that is made from it outlives it.</summary>
    private async Task<AuthenticateResponse> AuthenticateMachineAsync(string token, ServerCallContext context)
    {
        if (!store.View.Auth.IsEnabled && !(await ReadNewestAsync(context).ConfigureAwait(false)).Auth.IsEnabled)
        {
            throw EtcdErrors.AuthNotEnabled();
        }

        return await callers
            .ByPasswordAsync("", token, AddressOf(context), context.CancellationToken)
            .ConfigureAwait(false) switch
        {
            (not null, _) => new() { Header = store.Header(store.View.Revision), Token = token },

            // After "invalid auth token", etcd's clients would sign in again at once.
            (_, AuthRefusal.InvalidToken) => throw EtcdErrors.AuthFailed(),
            (_, var refusal) => throw EtcdErrors.From(refusal),
        };
    }

    private async ValueTask<KeySpaceView> ReadAsRootAsync(ServerCallContext context)
    {
        store.CheckLeader(context);
        var view = await ReadNewestAsync(context).ConfigureAwait(false);
        view.RequireRoot(context);
        return view;
    }

    private ValueTask<KeySpaceView> ReadNewestAsync(ServerCallContext context) =>
        ForwardedClient.IsForPage(context.GetHttpContext())
            ? store.Raw.ReadForPageAsync(context.CancellationToken)
            : store.ReadAsync(serializable: false, context.CancellationToken);

    private async ValueTask<(KeySpaceView View, Caller? Caller, AccessRights Rights)> ReadAsCallerAsync(
        ServerCallContext context
    )
    {
        var caller = store.Enter(context);
        var view = await ReadNewestAsync(context).ConfigureAwait(false);
        var error = view.Auth.Identify(caller, out var rights);
        return error == StoreError.None ? (view, caller, rights!) : throw EtcdErrors.From(error);
    }

    private async ValueTask<string> HashAsync(string password, string hashed, ServerCallContext context)
    {
        try
        {
            return await (
                hashed.Length > 0 ? ReadHashAsync(password, hashed, context) : MakeHashAsync(password, context)
            ).ConfigureAwait(false);
        }
        catch (TooManySignInsException)
        {
            throw EtcdErrors.TooManyRequests();
        }
    }

    private async Task<string> ReadHashAsync(string password, string hashed, ServerCallContext context)
    {
        var hash =
            password.Length > 0
                ? throw EtcdErrors.BadPassword("give a password or its hash, not both")
                : PasswordHashes.Read(hashed)
                    ?? throw EtcdErrors.BadPassword(
                        $"the hashed password is not a bcrypt hash of cost {PasswordHashes.CostMin} "
                            + $"to {PasswordHashes.CostMax}, as it is or in Base64"
                    );
        return await passwords.IsOfEmptyAsync(hash, AddressOf(context)).ConfigureAwait(false)
            ? throw EmptyPassword()
            : hash;
    }

    private Task<string> MakeHashAsync(string password, ServerCallContext context) =>
        password.Length == 0 ? throw EmptyPassword()
        : PasswordHashes.IsTooLong(password)
            ? throw EtcdErrors.BadPassword($"a password has at most {PasswordHashes.PasswordBytesMax} bytes")
        : passwords.HashAsync(password, AddressOf(context));

    private static RpcException EmptyPassword() =>
        EtcdErrors.BadPassword(
            "the password is empty; give one, or add the user without a password, to sign in by a certificate only"
        );

    private static string AddressOf(ServerCallContext context) => ForwardedClient.AddressOf(context.GetHttpContext());

    private static void CheckName(string name)
    {
        if (name.Length > AuthLimits.NameCharactersMax)
        {
            throw EtcdErrors.BadName(AuthLimits.NameCharactersMax);
        }
    }

    private static WirePermission Show(Mvcc.Auth.Permission permission) =>
        new()
        {
            PermType = permission.Access switch
            {
                Access.Read => WirePermission.Types.Type.Read,
                Access.Write => WirePermission.Types.Type.Write,
                _ => WirePermission.Types.Type.Readwrite,
            },
            Key = UnsafeByteOperations.UnsafeWrap(permission.Range.Start),
            RangeEnd = UnsafeByteOperations.UnsafeWrap(permission.Range.End),
        };
}
