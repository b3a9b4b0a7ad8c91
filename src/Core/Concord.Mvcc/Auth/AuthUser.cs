using System.Collections.Immutable;

namespace Concord.Mvcc.Auth;

/// <summary>
/// A user. It is immutable: if a role of it changes, there is a new object. The permissions are computed on first use.
/// </summary>
public sealed class AuthUser
{
    /// <summary>Beyond this number of applications and environments, their permissions are computed again.</summary>
    private const int WorkloadsMax = 20_000;

    // Several threads may compute them at once. They get the same results.
    private volatile AccessRights? _rights;
    private volatile ImmutableDictionary<string, AccessRights> _workloads = [];

    internal AuthUser(
        string name,
        string passwordHash,
        bool hasNoPassword,
        ImmutableSortedSet<string> roles,
        long changedRevision
    )
    {
        Name = name;
        PasswordHash = passwordHash;
        HasNoPassword = hasNoPassword;
        Roles = roles;
        ChangedRevision = changedRevision;
    }

    public string Name { get; }

    /// <summary>The bcrypt hash with its salt and cost. Empty if there is no password.</summary>
    public string PasswordHash { get; }

    /// <summary>True if the user signs in only with a certificate that has its name.</summary>
    public bool HasNoPassword { get; }

    public ImmutableSortedSet<string> Roles { get; }

    /// <summary>
    /// The revision of <see cref="AuthState.Revision"/> at which the user was added or got this password. Earlier
    /// tokens are invalid.
    /// </summary>
    public long ChangedRevision { get; }

    public bool IsRoot => Roles.Contains(AuthNames.Root);

    internal AuthUser WithRoles(ImmutableSortedSet<string> roles) =>
        new(Name, PasswordHash, HasNoPassword, roles, ChangedRevision);

    internal AuthUser WithPassword(string hash, long revision) => new(Name, hash, HasNoPassword, Roles, revision);

    /// <summary>A copy of the user whose permissions are computed again.</summary>
    internal AuthUser Refreshed() => WithRoles(Roles);

    internal AccessRights Rights(AuthState state)
    {
        if (_rights is { } known)
        {
            return known;
        }

        var rights = AccessRights.Of(this, state);
        _rights = rights;
        return rights;
    }

    /// <param name="caller">A <see cref="WorkloadName"/> of this rule.</param>
    internal AccessRights RightsOfWorkload(AuthState state, string caller)
    {
        var known = _workloads;
        if (!known.TryGetValue(caller, out var rights))
        {
            rights = AccessRights.Of(this, state, WorkloadName.Parse(caller));
            _workloads = (known.Count < WorkloadsMax ? known : []).Add(caller, rights);
        }

        return rights;
    }
}
