using Concord.Admission;
using Concord.Mvcc.Auth;

namespace Concord.AccessControl;

/// <summary>
/// Limits the memory of users and roles. They do not count towards the quota, because the operator must be able to
/// change permissions while the key space is full.
/// </summary>
public sealed class AuthRoom
{
    /// <summary>Tests set a low limit.</summary>
    public long Most { get; set; } = ResourceLimits.AuthBytes(ProcessLimits.MemoryBytes);

    public string Reason =>
        $"users and roles take more than {Most} bytes, which is the limit for the memory of this server; "
        + "delete some of them, or give the server more memory";

    /// <summary>Only additions are refused, so stored users keep working and can be removed.</summary>
    public bool Refuses(AuthState state, AuthChange change) =>
        change is AddUser or AddRole or GrantRole or GrantPermission && state.SizeBytes > Most;
}
