using Concord.Mvcc.Auth;
using Concord.Store;

namespace Concord.AccessControl.Machines;

/// <summary>Finds the tokens and trust rules among the users, once for each change of the users.</summary>
public sealed class MachineDirectory(IStore store, TimeProvider time, ILogger<MachineDirectory> logger)
{
    public const string TokenPrefix = "token:";
    public const string RulePrefix = WorkloadName.RulePrefix;

    private readonly Lock _lock = new();
    private volatile MachineSet _current = new(AuthState.Initial, []);

    internal MachineLog Log { get; } = new(logger);

    /// <summary>Those of this member's newest state.</summary>
    internal MachineSet Current => _current is var set && ReferenceEquals(set.State, store.View.Auth) ? set : Update();

    public static bool IsPerson(AuthUser user) => MachineCredential.Of(user) is null;

    /// <summary>The user of an expired token keeps its roles, but nothing may be done in its name.</summary>
    public bool HasExpired(string user) =>
        Current.ByUser.TryGetValue(user, out var machine)
        && machine.Credential.IsExpiredAt(time.GetUtcNow().ToUnixTimeMilliseconds());

    private MachineSet Update()
    {
        lock (_lock)
        {
            var (before, state) = (_current, store.View.Auth);
            if (ReferenceEquals(before.State, state))
            {
                return before;
            }

            Dictionary<string, Machine> machines = [];
            foreach (var user in state.Users.Values.Where(static user => user.HasNoPassword))
            {
                if (
                    before.ByUser.TryGetValue(user.Name, out var known)
                    && before.State.User(user.Name)!.PasswordHash == user.PasswordHash
                )
                {
                    machines.Add(user.Name, known);
                }
                else if (MachineCredential.Of(user) is { } credential)
                {
                    machines.Add(user.Name, new(user.Name, credential, store, time, Log));
                }
            }

            return _current = new(state, machines);
        }
    }
}

/// <summary>The machines of one state of the users.</summary>
internal sealed record MachineSet(AuthState State, Dictionary<string, Machine> ByUser)
{
    /// <summary>In the order in which they are tried.</summary>
    public IReadOnlyList<Machine> Rules { get; } =
    [
        .. ByUser
            .Values.Where(static one => one.Credential.Trust is not null)
            .OrderByDescending(static one => one.Credential.Trust!.Specificity())
            .ThenBy(static one => one.User, StringComparer.Ordinal),
    ];

    public Caller CallerOf(Machine machine) => new(machine.User, State.Revision) { IsMachine = true };

    public IEnumerable<string> RolesOf(Machine machine) => State.User(machine.User)!.Roles;
}
