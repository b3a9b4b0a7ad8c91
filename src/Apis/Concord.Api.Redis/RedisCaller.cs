using System.Security.Cryptography.X509Certificates;
using Concord.Configuration.Storage;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.Api.Redis;

/// <summary>
/// The user of a connection, and what it may read. Users and rights are the same as on the other ports.
/// </summary>
/// <param name="address">The part of the client's address that identifies the client.</param>
/// <param name="certificate">The client's certificate, which the connection has checked; or null.</param>
internal sealed class RedisCaller(CallerAuthenticator authenticator, string address, X509Certificate2? certificate)
{
    /// <summary>
    /// The number of hashes whose permission is remembered, by their numbers. A client reads only a few.
    /// </summary>
    private const int RememberedMax = 1024;

    private readonly HashSet<long> _allowed = [];
    private volatile Caller? _caller = authenticator.ByCertificate(certificate);

    /// <summary>It stands for the checked users and roles, which must not stay in memory for an idle client.</summary>
    private long? _authChanges;
    private StoreError _error;
    private long _revision;
    private long _sharesRevision;

    public string Address => address;

    /// <summary>Other threads may read it. All other members belong to the connection's thread.</summary>
    public Caller? Current => _caller;

    /// <summary>Checks a password, with the same protections as every other password check.</summary>
    public async ValueTask<AuthRefusal> SignInAsync(string user, string password, CancellationToken cancellation)
    {
        var (caller, refusal) = await authenticator
            .ByPasswordAsync(user, password, address, cancellation)
            .ConfigureAwait(false);
        if (caller is not null)
        {
            _caller = caller;
            _authChanges = null;
        }

        return refusal;
    }

    public void SignOut()
    {
        _caller = authenticator.ByCertificate(certificate);
        _authChanges = null;
    }

    /// <summary>Why the client gets no answers, or null.</summary>
    public string? Refusal(AuthState state)
    {
        Look(state);
        return _error switch
        {
            StoreError.None => null,
            StoreError.UserEmpty => "NOAUTH Authentication required.",
            StoreError.AuthOldRevision =>
                "NOAUTH The password of this user has changed since it signed in. Sign in again.",
            _ => "NOAUTH There is no such user any more. Sign in again.",
        };
    }

    /// <summary>Whether the user may read all configurations of a hash.</summary>
    public bool MayRead(KeySpaceView state, HashEntry hash)
    {
        if (!state.Auth.IsEnabled)
        {
            return true;
        }

        Look(state.Auth);
        LookAtShares(state);
        if (_allowed.Contains(hash.Number))
        {
            return true;
        }

        if (RightsIn(state) is not { } rights || !hash.Access.IsGrantedTo(rights))
        {
            return false;
        }

        if (_allowed.Count >= RememberedMax)
        {
            _allowed.Clear();
        }

        _allowed.Add(hash.Number);
        return true;
    }

    /// <summary>Whether the user may learn that there is no such key.</summary>
    public bool MayMiss(KeySpaceView state, string application, string environment) =>
        RightsIn(state) is { } rights
        && (
            rights.MayReadSome(application, ConfigNames.DefaultEnvironment)
            || rights.MayReadSome(application, environment)
        );

    private ConfigRights? RightsIn(KeySpaceView state) =>
        state.Auth.Identify(_caller, out var rights) == StoreError.None
            ? new(rights!, _caller?.User ?? "", state)
            : null;

    /// <summary>Most reads find the same revision of the store as the one before, and look nothing up.</summary>
    private void LookAtShares(KeySpaceView state)
    {
        if (state.Revision == _revision)
        {
            return;
        }

        var shares = RightsVersion.Of(state).SharesRevision;
        if (shares != _sharesRevision)
        {
            _allowed.Clear();
        }

        (_revision, _sharesRevision) = (state.Revision, shares);
    }

    private void Look(AuthState state)
    {
        if (state.Changes == _authChanges)
        {
            return;
        }

        _allowed.Clear();
        _error = state.Identify(_caller, out _);
        _authChanges = state.Changes;
    }
}
