using System.Globalization;
using System.Text;
using Concord.Mvcc;
using Concord.Protocol.Etcd;
using Concord.Store;

namespace Concord.Api.Etcd.Alarms;

/// <summary>
/// The alarms of the whole cluster, as every member knows them. NOSPACE is active while the disk of a member is full or
/// its key space has reached the quota. It ends by itself when there is room. An alarm that somebody has raised is a
/// key, and stays until somebody disarms it.
/// </summary>
public static class AlarmList
{
    public static readonly KeyRange Raised = KeyRange.Prefix("/concord/etcd/alarms/"u8.ToArray());

    private const string Prefix = "/concord/etcd/alarms/";

    public static IReadOnlyList<AlarmMember> Of(KeySpaceView view, IStoreMaintenance store) =>
        [
            .. Facts(store)
                .Union(RaisedIn(view))
                .OrderBy(static alarm => alarm.MemberID)
                .ThenBy(static alarm => alarm.Alarm),
        ];

    /// <summary>The alarms for present problems. Disarming them has no effect.</summary>
    private static IEnumerable<AlarmMember> Facts(IStoreMaintenance store) =>
        store.MembersWithoutSpace.Select(static member => new AlarmMember
        {
            MemberID = member,
            Alarm = AlarmType.Nospace,
        });

    public static IEnumerable<AlarmMember> RaisedIn(KeySpaceView view) =>
        view.Range(new(Raised), out var found) == StoreError.None
            ? found!.Items.Select(static key => Read(key.KeySpan)).OfType<AlarmMember>()
            : [];

    public static byte[] KeyOf(AlarmMember alarm) =>
        Encoding.UTF8.GetBytes($"{Prefix}{(int)alarm.Alarm}/{alarm.MemberID:x16}");

    /// <summary>The name that etcd prints.</summary>
    public static string NameOf(AlarmType alarm) => alarm.ToString().ToUpperInvariant();

    private static AlarmMember? Read(ReadOnlySpan<byte> key)
    {
        // A user who may write all keys can have written anything here.
        var parts = Encoding.UTF8.GetString(key[Prefix.Length..]).Split('/');
        return
            parts is [var kind, var member]
            && int.TryParse(kind, NumberStyles.None, CultureInfo.InvariantCulture, out var alarm)
            && Enum.IsDefined((AlarmType)alarm)
            && ulong.TryParse(member, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            ? new() { Alarm = (AlarmType)alarm, MemberID = id }
            : null;
    }
}
