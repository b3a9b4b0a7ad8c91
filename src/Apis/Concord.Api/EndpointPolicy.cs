using Concord.Admission;
using Concord.Api.Errors;

namespace Concord.Api;

/// <summary>
/// Endpoint metadata with everything that the gates need to know, so that they never look at a path. Start from one of
/// the static policies, and change it with <c>with</c>.
/// </summary>
public sealed record EndpointPolicy(AccessLevel Access)
{
    private static readonly StandardErrorFormat StandardErrors = new();

    /// <summary>It also applies where nothing is declared, so a forgotten declaration gives nobody access.</summary>
    public static EndpointPolicy Root { get; } = new(AccessLevel.Root);

    public static EndpointPolicy User { get; } = new(AccessLevel.User);

    public static EndpointPolicy Open { get; } = new(AccessLevel.Open) { IsServedWhileJoining = true };

    /// <summary>Shows only the state of the members. Operators need that if a member cannot join.</summary>
    public static EndpointPolicy MemberStatus { get; } = User with { IsServedWhileJoining = true };

    public CredentialReader Credentials { get; init; } = RequestCredentials.FromHeaders;

    public ErrorFormat Errors { get; init; } = StandardErrors;

    /// <summary>
    /// The queue in which the request waits after the store has caught up. It holds the permit until its response
    /// starts. Null for streams, and where the cost is known only after a look at the data.
    /// </summary>
    public WorkClass? Work { get; init; }

    /// <summary>The budget that the request and its response are charged to.</summary>
    public MemoryPool Memory { get; init; } = MemoryPool.Requests;

    /// <summary>Services keep the request open, so it counts in <see cref="MemoryPool.Subscriptions"/>.</summary>
    public bool IsSubscription { get; init; }

    /// <summary>The endpoint changes nothing, so it can still be refused if its response does not fit.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The endpoint shows no data, so a new member serves it before it knows the present users.</summary>
    public bool IsServedWhileJoining { get; init; }

    /// <summary>
    /// The handler returns at once, or it follows changes of permissions itself. All other requests are cancelled when
    /// their caller loses the access level (<see cref="OpenCalls"/>).
    /// </summary>
    public bool HandlesRevocation { get; init; }

    /// <summary>The stream delivers no data, and ending it with its JWT would interrupt a service.</summary>
    public bool OutlivesJwt { get; init; }

    /// <summary>The handler checks where a form comes from, so browsers may post one.</summary>
    public bool AcceptsForms { get; init; }

    /// <summary>The handler parses If-Match and If-None-Match itself, so it gets them at any length.</summary>
    public bool ParsesPreconditions { get; init; }
}

public static class EndpointPolicies
{
    /// <summary>The policy that <see cref="LazyRoutes"/> has found for the request.</summary>
    public static EndpointPolicy Policy(this HttpContext http) =>
        http.Features.Get<EndpointPolicy>() ?? EndpointPolicy.Root;
}
