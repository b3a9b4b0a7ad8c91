using System.Globalization;
using System.Text;
using Concord.Configuration.Model;
using Concord.Documents.Model;
using Concord.Mvcc;
using Concord.Protocol.V1;

namespace Concord.Configuration.Storage;

/// <summary>
/// Where rollouts are stored. The first five exist only while one is active.
/// <code>
/// /concord/config/heads/APP/ENV/~rollout       the marker: the number of the staged release
/// /concord/config/rollouts/active/RELEASE      the scopes that its views are made from
/// /concord/config/rollouts/canaries/RELEASE    who gets it (CanarySet); kept for restarts after an abort
/// /concord/config/rollouts/rebased/RELEASE/…   the canaries' copy of a document that a later release has changed
/// /concord/config/rollouts/passed/RELEASE      the scopes that the releases which have passed it have added
/// /concord/config/rollouts/records/RELEASE     plan and progress (Rollout)
/// /concord/config/rollouts/outcomes/RELEASE    what instances did with any release (DeliveryOutcome)
/// /concord/config/rollouts/acknowledged/RELEASE  empty; somebody has acknowledged its abort
/// </code>
/// </summary>
/// <remarks>Each step writes the marker again. It lies among the heads, so caches and the feed notice that.</remarks>
internal static class RolloutKeys
{
    private const string Prefix = ConfigKeys.Prefix + "rollouts/";
    private const string MarkerName = "/~rollout";

    public static KeyRange All { get; } = KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix));

    public static KeyRange AllRecords { get; } = KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix + "records/"));

    public static KeyRange AllActive { get; } = KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix + "active/"));

    public static KeyRange AllCanaries { get; } = KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix + "canaries/"));

    public static ReadOnlyMemory<byte> Active(long release) => Key("active", release);

    public static ReadOnlyMemory<byte> Canaries(long release) => Key("canaries", release);

    public static ReadOnlyMemory<byte> Passed(long release) => Key("passed", release);

    public static ReadOnlyMemory<byte> Rebased(long release, ConfigPath path) =>
        (byte[])[.. Key("rebased", release), .. Encoding.UTF8.GetBytes($"/{path.Text}")];

    public static KeyRange AllRebased(long release) => KeyRange.Prefix(Key("rebased", release));

    public static ReadOnlyMemory<byte> Record(long release) => Key("records", release);

    public static ReadOnlyMemory<byte> Outcome(long release) => Key("outcomes", release);

    public static ReadOnlyMemory<byte> Acknowledged(long release) => Key("acknowledged", release);

    public static ReadOnlyMemory<byte> Marker(Scope scope) =>
        Encoding.UTF8.GetBytes($"{ConfigurationRight.Published}{scope.Application}/{scope.Environment}{MarkerName}");

    public static bool IsMarker(KeyVersion head) => Ascii.Equals(head.KeySpan[^MarkerName.Length..], MarkerName);

    public static string ApplicationOf(KeyVersion marker) =>
        Encoding.UTF8.GetString(marker.KeySpan[ConfigurationRight.Published.Length..]).Split('/')[0];

    private static byte[] Key(string kind, long release) =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{kind}/{release:D10}"));
}
