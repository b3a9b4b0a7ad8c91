using Concord.AccessControl;
using Concord.AccessControl.Logins;
using Concord.AccessControl.Machines;
using Concord.Configuration.Storage;
using Concord.Http;
using Concord.Mvcc.Auth;
using Concord.Protocol.V1;
using Concord.Settings;
using Concord.Store;
using Grpc.Core;

namespace Concord.Api.Native.Identity;

internal sealed class IdentitiesService(
    IStore store,
    ConfigStore configs,
    MachineAdministration machines,
    OwnPassword password,
    LoginRequests logins,
    LoginSessions sessions,
    CallerAuthenticator callers,
    ServerOptions options,
    AuthWriter writer
) : Identities.IdentitiesBase
{
    public override async Task<WhoAmIResponse> WhoAmI(WhoAmIRequest request, ServerCallContext context)
    {
        var caller = context.Context().Caller;
        var state = (await store.ReadForPageAsync(context.CancellationToken)).Auth;
        return state.AccountOf(caller?.User ?? "") is { } user
            ? new()
            {
                User = caller!.User,
                Roles = { user.Roles },
                Subject = caller.Subject ?? "",
                HasPassword = !user.HasNoPassword,
            }
            : new();
    }

    public override async Task<ChangeOwnPasswordResponse> ChangeOwnPassword(
        ChangeOwnPasswordRequest request,
        ServerCallContext context
    )
    {
        await password.ChangeAsync(context.Context(), request.CurrentPassword, request.NewPassword);
        return new();
    }

    public override async Task<StartLoginResponse> StartLogin(StartLoginRequest request, ServerCallContext context)
    {
        var started = await logins.StartAsync(request.Machine, context.Context().Address, context.CancellationToken);
        started.ConsoleUrl = options.Oidc.Console?.AbsoluteUri ?? "";
        return started;
    }

    public override Task<PollLoginResponse> PollLogin(PollLoginRequest request, ServerCallContext context) =>
        Task.FromResult(logins.Poll(request.Token));

    public override async Task<LoginResponse> Login(LoginRequest request, ServerCallContext context)
    {
        var call = context.Context();
        try
        {
            // Only a real password counts here, so no token or session can get a new session.
            var (state, isGood) = await callers.CheckPasswordAsync(
                request.User,
                request.Password,
                call.Address,
                call.Cancellation
            );
            if (!state.IsEnabled)
            {
                return new();
            }

            return isGood
                ? await sessions.CreateAsync(call, new(request.User, state.Revision), request.Machine)
                : throw IdentityException.Of(AuthRefusal.WrongPassword);
        }
        catch (TooManySignInsException error)
        {
            throw StoreException.Overloaded(error.Message);
        }
    }

    public override async Task<ListSessionsResponse> ListSessions(
        ListSessionsRequest request,
        ServerCallContext context
    ) => new() { Sessions = { await sessions.ListAsync(context.Context()) } };

    public override async Task<RevokeSessionResponse> RevokeSession(
        RevokeSessionRequest request,
        ServerCallContext context
    )
    {
        await sessions.RevokeAsync(context.Context(), request.Id);
        return new();
    }

    public override async Task<CreateTokenResponse> CreateToken(
        CreateTokenRequest request,
        ServerCallContext context
    ) =>
        new()
        {
            Token = await machines.CreateTokenAsync(
                context.Context(),
                request.Name,
                request.Roles,
                request.LifetimeSeconds
            ),
        };

    public override async Task<ListTokensResponse> ListTokens(ListTokensRequest request, ServerCallContext context) =>
        new() { Tokens = { await machines.ListTokensAsync(context.Context()) } };

    public override async Task<RevokeTokenResponse> RevokeToken(RevokeTokenRequest request, ServerCallContext context)
    {
        await machines.RevokeTokenAsync(context.Context(), request.Name);
        return new();
    }

    public override async Task<AddTrustRuleResponse> AddTrustRule(
        AddTrustRuleRequest request,
        ServerCallContext context
    )
    {
        await machines.AddRuleAsync(context.Context(), request.Rule ?? new(), request.Replace);
        return new();
    }

    public override async Task<ListTrustRulesResponse> ListTrustRules(
        ListTrustRulesRequest request,
        ServerCallContext context
    ) => new() { Rules = { await machines.ListRulesAsync(context.Context()) } };

    public override async Task<DeleteTrustRuleResponse> DeleteTrustRule(
        DeleteTrustRuleRequest request,
        ServerCallContext context
    )
    {
        await machines.DeleteRuleAsync(context.Context(), request.Name);
        return new();
    }

    public override async Task<ChangeRightResponse> GrantRight(RoleRight request, ServerCallContext context)
    {
        var grant = Parse(request.Right, request.Target);
        var audit = new Mvcc.AuditEvent("role.grant", request.Role) { Detail = grant.ToString() };
        await ChangeAsync(context.Context(), grant, audit, role => RoleGrants.ToGrant(role, grant));
        return new();
    }

    public override async Task<ChangeRightResponse> RevokeRight(RoleRight request, ServerCallContext context)
    {
        var isAll = request.Right.Length == 0;
        var grant = Parse(isAll ? ConfigurationRight.Read.Name : request.Right, request.Target);
        var audit = new Mvcc.AuditEvent("role.revoke", request.Role)
        {
            Detail = isAll ? $"all rights on {grant.Target}" : grant.ToString(),
        };
        return await ChangeAsync(context.Context(), grant, audit, role =>
            isAll ? RoleGrants.ToRevokeAll(role, grant) : RoleGrants.ToRevoke(role, grant)
        )
            ? new()
            : throw IdentityException.NotFound(
                "",
                $"The role {request.Role} has no {(isAll ? "permission" : "such right")} for {grant.Target}.",
                "See 'concord role list-config'."
            );
    }

    public override Task<ListRightsResponse> ListRights(ListRightsRequest request, ServerCallContext context) =>
        configs
            .For(context.Context())
            .ReadAsync(
                state => new ListRightsResponse
                {
                    Rights = { List(state.Rights, request.Application.ToLowerInvariant()) },
                },
                context.CancellationToken
            );

    /// <summary>
    /// The owner of an application also sees the patterns that reach it, although it cannot revoke them.
    /// </summary>
    private IEnumerable<RoleRight> List(ConfigRights rights, string application) =>
        from role in store.View.Auth.Roles.Values
        from grant in RoleGrants.Of(role).OrderBy(static grant => grant.Target, StringComparer.Ordinal)
        where application.Length == 0 || NamePattern.Matches(grant.Application, application)
        where rights.OwnsPartOf(grant)
        select new RoleRight
        {
            Role = role.Name,
            Right = grant.Right.Name,
            Target = grant.Target,
        };

    /// <summary>Changes the role that <paramref name="audit"/> names. False if there is nothing to change.</summary>
    private async Task<bool> ChangeAsync(
        RequestContext request,
        ConfigurationGrant grant,
        Mvcc.AuditEvent audit,
        Func<AuthRole, IReadOnlyList<AuthChange>> plan
    )
    {
        var view = await store.ReadAsync(request.Cancellation);
        await Task.Yield();
        var ownership = configs
            .For(request)
            .Rights(view)
            .ToUse(ConfigurationRight.Owner, grant.Application, grant.Environment);
        var changes = plan(view.Auth.Role(audit.Target) ?? throw IdentityException.UnknownRole(audit.Target));
        if (changes.Count > 0)
        {
            var caller = request.Caller is { } known ? known with { Required = [ownership] } : null;
            await writer.CommitAsync(caller, changes, audit.By(request), request.Cancellation);
        }

        return changes.Count > 0;
    }

    private static ConfigurationGrant Parse(string name, string target)
    {
        var right = ConfigurationRight.Find(name)
            ?? throw IdentityException.Invalid(
                "right",
                $"There is no right '{name}'.",
                $"Use one of {string.Join(", ", ConfigurationRight.All.Select(static one => one.Name))}."
            );
        try
        {
            // Released scripts may grant key ranges under any name.
            var grant = ConfigurationGrant.Parse(right, target);
            return grant.CanMatch || grant.IsKeyRanges ? grant : throw new FormatException(ConfigurationGrant.NameRule);
        }
        catch (FormatException error)
        {
            throw IdentityException.Invalid("target", error.Message, "Examples: orders, orders/prod, shop-*, */dev.");
        }
    }
}
