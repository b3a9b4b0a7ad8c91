using System.Globalization;
using System.Text;
using Concord.Mvcc;

namespace Concord.Configuration.Storage;

/// <param name="Holder">Who needs the release, such as "orders/prod" or "review 12".</param>
public sealed record ReleasePin(long Release, string Holder);

/// <summary>
/// A pin protects the whole state after a release from pruning: one version of each configuration, so imports too.
/// </summary>
public static class ReleasePins
{
    private const string Prefix = ConfigKeys.Prefix + "pins/";

    internal static KeyRange Keys { get; } = KeyRange.Prefix(Encoding.UTF8.GetBytes(Prefix));

    /// <summary>Its transaction needs <see cref="Unchanged.History"/>, or a prune could come first.</summary>
    public static Operation Pin(long release, string holder) => new PutOperation(Key(release, holder), default);

    public static Operation Unpin(long release, string holder) =>
        new DeleteOperation(KeyRange.Single(Key(release, holder)));

    /// <summary>In the order of their releases.</summary>
    public static IEnumerable<ReleasePin> All(ConfigState state) =>
        state
            .Items(Keys)
            .Select(static item =>
                Encoding.UTF8.GetString(item.KeySpan[Prefix.Length..]).Split('/', 2) is [var digits, var holder]
                && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var release)
                    ? new ReleasePin(release, holder)
                    : null
            )
            .OfType<ReleasePin>();

    private static byte[] Key(long release, string holder) =>
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{Prefix}{release:D10}/{holder}"));
}
