using System.Globalization;
using Concord.AccessControl;
using Concord.AccessControl.Logins;
using Concord.AccessControl.Machines;
using Concord.Admission;
using Concord.Api;
using Concord.Api.Etcd.Json;
using Concord.Api.Native.Rpc;
using Concord.Configuration.Delivery;
using Concord.Http.InProcess;
using Concord.Mvcc;
using Concord.Operations;
using Concord.Registry;
using Concord.Settings;
using Concord.Store;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Identity;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Concord.Server.WebConsole;

/// <summary>Connects the console with its server.</summary>
internal sealed class ConsoleServer(
    AdmissionControl admission,
    IStore store,
    GatewayChannel channel,
    CallerAuthenticator callers,
    ConsoleSessions sessions,
    LoginRequests logins,
    AuthRoom room,
    SignInAudit audit,
    ConsoleChanges news,
    LeaderMonitor leader,
    FleetInstances fleet,
    MemberLag lag,
    ServerOptions options
) : IConsoleServer
{
    public string ClusterId { get; } = store.Status.ClusterId.ToString("x16", CultureInfo.InvariantCulture)[..6];

    public FairScheduler Rendering => admission.Scheduler(WorkClass.ConsolePage);

    public MemoryBudget LivePages => admission.Budget(MemoryPool.LivePages);

    public FairScheduler SignIns => admission.Scheduler(WorkClass.ProviderSignIn);

    public CallInvoker Api => channel.Invoker;

    public IXmlRepository KeyRing { get; } = new FormKeyRing(store);

    public ProviderSettings? Provider { get; } =
        options.Oidc is { Issuer: { } issuer } oidc
            ? new(
                issuer,
                oidc.ClientId,
                () => File.ReadAllText(oidc.ClientSecretFile).Trim(),
                oidc.Scopes,
                oidc.NameClaim,
                oidc.GroupsClaim,
                oidc.Console
            )
            : null;

    public DateTimeOffset? BehindSince => leader.BehindSince;

    public async Task<MemberAnswers> AskMembersAsync()
    {
        // The indexes come with the instances, and one answer serves all open pages.
        var silent = (await fleet.OthersAsync()).Silent;
        var (own, others) = lag.Last;
        return new(own, others, silent);
    }

    public CallInvoker ApiFor(HttpContext http) => Api.Intercept(PageMemory.Of(http));

    public void Count(HttpContext http, long bytes) => PageMemory.Of(http).Count(bytes);

    public void Forget(HttpContext http, IMessage answer) => Count(http, -PageMemory.BytesOf(answer));

    public async Task RenderInTurnAsync(HttpContext http, string? user, Func<Task> render)
    {
        using var permit = await Rendering.AcquireAsync(user ?? ForwardedClient.AddressOf(http), http.RequestAborted);
        await render();
    }

    public Metadata CallsFor(HttpContext http, string? session)
    {
        var metadata = new Metadata();
        ForwardedClient.AddForPage(metadata);
        ForwardedClient.Add(metadata, http);
        if (session is not null)
        {
            ForwardedClient.AddSession(metadata, session);
        }

        return metadata;
    }

    public async ValueTask<Visitor> RecogniseAsync(string? session, CancellationToken cancellation)
    {
        if (!store.View.Auth.IsEnabled)
        {
            return new(IsAccessChecked: false, null, null);
        }

        var (caller, _) = session is null ? default : await callers.BySessionAsync(session, cancellation);
        if (caller is not null && !store.IsAlone)
        {
            // The session may have been signed out a moment ago at another member.
            await store.ReadForPageAsync(cancellation);
            await Task.Yield();
            (caller, _) = await callers.BySessionAsync(session!, cancellation);
        }

        return caller is null
            ? new(IsAccessChecked: true, null, null)
            : new(IsAccessChecked: true, caller.User, await sessions.RenewAsync(session!, caller, cancellation));
    }

    public async ValueTask<string?> SignInAsync(HttpContext http, string user, string password)
    {
        try
        {
            var (state, isGood) = await callers.CheckPasswordAsync(
                user,
                password,
                ForwardedClient.AddressOf(http),
                http.RequestAborted
            );
            return isGood ? await sessions.IssueAsync(state, user, http.RequestAborted) : null;
        }
        catch (TooManySignInsException e)
        {
            throw new RpcException(new(StatusCode.ResourceExhausted, e.Message + " Try again after a pause."));
        }
        catch (StoreException e)
        {
            throw RpcErrors.Of(e);
        }
    }

    public async ValueTask<string> SignInAsync(HttpContext http, ProvenPerson person)
    {
        var (user, address) = (ConsoleSessions.ProviderPrefix + person.Name, ForwardedClient.AddressOf(http));
        try
        {
            var session = await new ProviderUsers(store, sessions, room, options.Oidc).SignInAsync(
                person,
                http.RequestAborted
            );
            audit.Succeeded(user, address, "oidc");
            return session;
        }
        catch (RpcException)
        {
            audit.Failed(user, address, "oidc");
            throw;
        }
        catch (StoreException e)
        {
            throw RpcErrors.Of(e);
        }
    }

    public async Task SignOutAsync(HttpContext http, string user, string session)
    {
        try
        {
            await sessions.EndAsync(
                session,
                new("session.end", user) { User = user, Address = ForwardedClient.AddressOf(http) }
            );
        }
        catch (StoreException e)
        {
            throw RpcErrors.Of(e);
        }
    }

    public async Task<Protocol.V1.LoginSession> DescribeLoginAsync(HttpContext http, string request)
    {
        try
        {
            return await logins.DescribeAsync(request, http.RequestAborted);
        }
        catch (IdentityException e)
        {
            throw RpcErrors.Of(e.Error);
        }
        catch (StoreException e)
        {
            throw RpcErrors.Of(e);
        }
    }

    public async Task AnswerLoginAsync(HttpContext http, string session, string request, string? code)
    {
        try
        {
            var (caller, refusal) = await callers.BySessionAsync(session, http.RequestAborted);
            var person = caller is null
                ? throw IdentityException.Of(refusal)
                : new Approver(caller, ForwardedClient.AddressOf(http), sessions.EndOf(session, caller));
            await (
                code is null
                    ? logins.DenyAsync(request, person, http.RequestAborted)
                    : logins.ConfirmAsync(request, code, person, http.RequestAborted)
            );
        }
        catch (IdentityException e)
        {
            throw RpcErrors.Of(e.Error);
        }
        catch (StoreException e)
        {
            throw RpcErrors.Of(e);
        }
    }

    public async Task<IDisposable> TakeProviderPlaceAsync(HttpContext http, CancellationToken cancellation) =>
        await SignIns.AcquireAsync(ForwardedClient.AddressOf(http), cancellation);

    public IDisposable? TakeLivePlace(HttpContext http, string? user)
    {
        var account = LivePages.Open(user ?? ForwardedClient.AddressOf(http));
        return account.TryGrow(MemoryPool.LivePageBytes) ? account : null;
    }

    public IAsyncEnumerable<bool> ChangesAsync(CancellationToken cancellation) => news.FollowAsync(cancellation);

    public IVisitorRights RightsOf(string user) => VisitorRights.Of(store.View, user);

    public Openable OpenableBy(string user)
    {
        var auth = store.View.Auth;
        var caller = new Mvcc.Auth.Caller(user, auth.Revision);
        if (auth.Identify(caller, out var rights) != StoreError.None)
        {
            return Openable.None;
        }

        var keys = (auth.User(user)?.Roles ?? [])
            .SelectMany(role => auth.Role(role)?.Permissions ?? [])
            .Select(static one => System.Text.Encoding.UTF8.GetString(one.Range.Start.Span))
            .ToList();
        return rights!.IsRoot
            ? Openable.All
            : If(new RegistryRights(rights, user).MayUseSome(), Openable.Services)
                | If(keys.Exists(static key => !key.StartsWith("/concord/", StringComparison.Ordinal)), Openable.Keys)
                | If(keys.Exists(IsOwnership), Openable.Access)
                | If(AuditQuery.MayRead(auth, caller), Openable.Audit);

        static Openable If(bool may, Openable page) => may ? page : Openable.None;

        static bool IsOwnership(string key) =>
            Protocol.V1.ConfigurationGrant.FromKey(key)?.Right == Protocol.V1.ConfigurationRight.Owner;
    }

    public IReadOnlyList<string> Administrators() =>
        store.View.Auth is { IsEnabled: true } auth
            ?
            [
                .. auth
                    .Users.Values.Where(static user => user.IsRoot && MachineDirectory.IsPerson(user))
                    .Select(static user => user.Name),
            ]
            : [];
}
