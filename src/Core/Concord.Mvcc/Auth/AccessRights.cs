using System.Runtime.CompilerServices;

namespace Concord.Mvcc.Auth;

/// <summary>The permissions of all roles of a user. Immutable.</summary>
public sealed class AccessRights
{
    /// <summary>Thousands of users may have a role with thousands of permissions, so they must not copy them.</summary>
    private static readonly ConditionalWeakTable<AuthRole, AccessRights> OfRoles = [];

    private readonly RangeSet _read;
    private readonly RangeSet _write;
    private readonly RangeSet _plainWrite;

    private AccessRights(bool isRoot, RangeSet read, RangeSet write, RangeSet plainWrite)
    {
        IsRoot = isRoot;
        _read = read;
        _write = write;
        _plainWrite = plainWrite;
    }

    /// <summary>True if the user has the root role, which also allows administration.</summary>
    public bool IsRoot { get; }

    /// <summary>The roles that these permissions come from. Empty for <see cref="Everything"/>.</summary>
    public IReadOnlyList<AuthRole> Roles { get; private init; } = [];

    /// <summary>The permissions of the root role, and of all users while access control is off.</summary>
    public static AccessRights Everything { get; } = new(isRoot: true, RangeSet.All, RangeSet.All, RangeSet.All);

    /// <summary>True if all keys of the range are covered, by one permission or several adjacent ones.</summary>
    public bool Allows(Access access, KeyRange range) =>
        ((access & Access.Read) == 0 || _read.Covers(range)) && ((access & Access.Write) == 0 || _write.Covers(range));

    /// <summary>True if the permission covers at least one possible key of the range.</summary>
    public bool AllowsSome(Access access, KeyRange range) =>
        ((access & Access.Read) == 0 || _read.Overlaps(range))
        && ((access & Access.Write) == 0 || _write.Overlaps(range));

    /// <summary>
    /// Like <see cref="Allows"/> for writes through the key API. Only the root role may write reserved keys there.
    /// </summary>
    internal bool AllowsPlainWrite(KeyRange range) => _plainWrite.Covers(range);

    internal bool AllowsPlainWrite(Lease lease) => IsRoot || _plainWrite.CoversAll(lease.Keys);

    internal bool AllowsReading(Lease lease) => IsRoot || _read.CoversAll(lease.Keys);

    /// <summary>The permissions of a user who has only this role.</summary>
    public static AccessRights OfRole(AuthRole role) => OfRoles.GetValue(role, Of);

    internal static AccessRights Of(AuthUser user, AuthState state, WorkloadName? workload = null)
    {
        if (user.IsRoot)
        {
            return Everything;
        }

        var roles = user
            .Roles.Select(state.Role)
            .OfType<AuthRole>()
            .Select(role => OfRole(workload?.FillIn(role) ?? role))
            .ToList();
        return roles is [var only]
            ? only
            : new(
                isRoot: false,
                RangeSet.Union(roles.Select(static role => role._read)),
                RangeSet.Union(roles.Select(static role => role._write)),
                RangeSet.Union(roles.Select(static role => role._plainWrite))
            )
            {
                Roles = [.. roles.SelectMany(static role => role.Roles)],
            };
    }

    private static AccessRights Of(AuthRole role)
    {
        var write = Ranges(Access.Write);
        return new(isRoot: false, Ranges(Access.Read), write, write.Without(AuthNames.Reserved)) { Roles = [role] };

        RangeSet Ranges(Access access) =>
            RangeSet.Of(role.Permissions.Where(one => (one.Access & access) != 0).Select(static one => one.Range));
    }
}
