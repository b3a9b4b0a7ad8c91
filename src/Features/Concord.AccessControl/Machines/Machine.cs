using System.Globalization;
using System.Text;
using Concord.Mvcc;
using Concord.Store;

namespace Concord.AccessControl.Machines;

/// <summary>A token or a trust rule, with what this member knows about its use.</summary>
internal sealed class Machine
{
    private readonly TimeProvider _time;
    private long _usedUnixMs;
    private int _openCalls;

    public Machine(string user, MachineCredential credential, IStore store, TimeProvider time, MachineLog log)
    {
        (User, Credential, _time) = (user, credential, time);

        // With the time in them, a later machine of the same name inherits nothing.
        var folder = FormattableString.Invariant($"{Folder(user)}{credential.CreatedUnixMs}/");
        LastUseKey = Encoding.UTF8.GetBytes(folder + "used");
        Keys = credential.Trust is { } trust
            ? new(trust, Encoding.UTF8.GetBytes(folder + "keys"), store, time, log)
            : null;
    }

    public string User { get; }

    public string Name => User[(User.IndexOf(':', StringComparison.Ordinal) + 1)..];

    public MachineCredential Credential { get; }

    /// <summary>Null for a token.</summary>
    public IssuerKeys? Keys { get; }

    public byte[] LastUseKey { get; }

    /// <summary>The last use at this member. An open stream is a use, or busy tokens would look abandoned.</summary>
    public long UsedUnixMs => Volatile.Read(ref _openCalls) > 0 ? Now : Volatile.Read(ref _usedUnixMs);

    private long Now => _time.GetUtcNow().ToUnixTimeMilliseconds();

    public static KeyRange KeysOf(string user) => KeyRange.Prefix(Encoding.UTF8.GetBytes(Folder(user)));

    public void Use() => Volatile.Write(ref _usedUnixMs, Now);

    /// <summary>The call counts as a use until the result is disposed.</summary>
    public IDisposable BeginCall()
    {
        Interlocked.Increment(ref _openCalls);
        return new Call(this);
    }

    public long StoredUse(KeySpaceView view) =>
        view.Get(LastUseKey) is { } stored && long.TryParse(stored.Value.Span, CultureInfo.InvariantCulture, out var ms)
            ? ms
            : 0;

    private static string Folder(string user) => $"/concord/machines/v1/{user}/";

    private sealed class Call(Machine machine) : IDisposable
    {
        public void Dispose()
        {
            machine.Use();
            Interlocked.Decrement(ref machine._openCalls);
        }
    }
}
