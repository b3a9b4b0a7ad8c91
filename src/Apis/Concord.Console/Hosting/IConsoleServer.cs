using Concord.WebConsole.Identity;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.AspNetCore.Http;

namespace Concord.WebConsole.Hosting;

/// <summary>The person who opens a page.</summary>
/// <param name="IsAccessChecked">Access control is on. Otherwise everybody may do everything.</param>
/// <param name="User">Null if nobody is signed in.</param>
/// <param name="Renewed">A new session that replaces the one of the request, which will end soon; null if it is still
/// new.</param>
public sealed record Visitor(bool IsAccessChecked, string? User, string? Renewed);

/// <param name="OwnLag">How many log entries this server is behind.</param>
/// <param name="Lags">The same for each other server that has told it, by name.</param>
/// <param name="Silent">The names of the servers that did not answer.</param>
public sealed record MemberAnswers(long OwnLag, IReadOnlyDictionary<string, long> Lags, IReadOnlyList<string> Silent);

/// <summary>The pages that need a right of their own.</summary>
[Flags]
public enum Openable
{
    None = 0,
    Services = 1,
    Keys = 2,
    Access = 4,
    Audit = 8,
    Webhooks = 16,
    All = Services | Keys | Access | Audit | Webhooks,
}

/// <summary>
/// What the console needs of the server that it runs in. It does everything else through the public API, as any client
/// does, so that there is one set of rules.
/// </summary>
public interface IConsoleServer
{
    /// <summary>
    /// Part of the cookies' names. Browsers ignore the port, so several clusters on one host need different names.
    /// </summary>
    string ClusterId { get; }

    /// <summary>The server's own gRPC API, through memory.</summary>
    CallInvoker Api { get; }

    /// <summary>
    /// Since when this server may lack changes because the cluster has no leader; null while it has one.
    /// </summary>
    DateTimeOffset? BehindSince { get; }

    /// <summary>The keys that protect forms. They are the same on all members and after a restart.</summary>
    IXmlRepository KeyRing { get; }

    Task<MemberAnswers> AskMembersAsync();

    /// <summary>The <see cref="Api"/> for one page. Its answers count for the memory of that request.</summary>
    CallInvoker ApiFor(HttpContext http);

    /// <summary>Counts memory that a page is about to use. A negative number gives it back.</summary>
    /// <exception cref="RpcException">There is no room for it.</exception>
    void Count(HttpContext http, long bytes);

    /// <summary>Stops counting an answer of <see cref="ApiFor"/> that the page no longer keeps.</summary>
    void Forget(HttpContext http, IMessage answer);

    /// <summary>
    /// Runs the rendering of a page when it is its turn. Only a few run at once, so memory that a page does not count
    /// cannot add up.
    /// </summary>
    Task RenderInTurnAsync(HttpContext http, string? user, Func<Task> render);

    /// <summary>What a call must carry so that the API applies the visitor's rights to it.</summary>
    Metadata CallsFor(HttpContext http, string? session);

    ValueTask<Visitor> RecogniseAsync(string? session, CancellationToken cancellation);

    /// <summary>A new session; null if the name or the password is wrong.</summary>
    /// <exception cref="RpcException">The password could not be checked.</exception>
    ValueTask<string?> SignInAsync(HttpContext http, string user, string password);

    /// <summary>Ends a recognised session on all members.</summary>
    /// <exception cref="RpcException">It may still be valid.</exception>
    Task SignOutAsync(HttpContext http, string user, string session);

    /// <summary>The machine behind a request of <c>concord login</c>.</summary>
    /// <exception cref="RpcException">The request cannot be answered.</exception>
    Task<Protocol.V1.LoginSession> DescribeLoginAsync(HttpContext http, string request);

    /// <summary>Signs that machine in as the user of the session. No API does this, so no token can.</summary>
    /// <param name="code">Null denies the request.</param>
    /// <exception cref="RpcException">The code is wrong, or the request cannot be answered.</exception>
    Task AnswerLoginAsync(HttpContext http, string session, string request, string? code);

    /// <summary>The OpenID Connect provider that people can sign in with; null if there is none.</summary>
    ProviderSettings? Provider { get; }

    /// <summary>
    /// Waits until a sign-in may ask the provider. Anybody can begin thousands, so client addresses take turns. The
    /// place is taken until the result is disposed.
    /// </summary>
    Task<IDisposable> TakeProviderPlaceAsync(HttpContext http, CancellationToken cancellation);

    /// <summary>A new session for somebody who has signed in at the provider, with the roles of their groups.</summary>
    /// <exception cref="RpcException">They may not sign in, or that could not be checked.</exception>
    ValueTask<string> SignInAsync(HttpContext http, ProvenPerson person);

    /// <summary>Takes a place for the stream of an open page, until it is disposed. Null if there is none.</summary>
    IDisposable? TakeLivePlace(HttpContext http, string? user);

    /// <summary>Gives an item whenever an open page may be out of date.</summary>
    IAsyncEnumerable<bool> ChangesAsync(CancellationToken cancellation);

    /// <summary>The users who can grant permissions. They are shown to a user who lacks one.</summary>
    IReadOnlyList<string> Administrators();

    /// <summary>The pages on which a user would see something, while access control is on.</summary>
    Openable OpenableBy(string user);

    /// <summary>While access control is off, they allow everything.</summary>
    IVisitorRights RightsOf(string user);
}
