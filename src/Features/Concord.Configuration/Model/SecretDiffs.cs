using Concord.Documents.Merging;
using Concord.Protocol.V1;

namespace Concord.Configuration.Model;

internal static class SecretDiffs
{
    /// <summary>
    /// A change as people may see it. The value of a key that becomes secret is often still the same.
    /// </summary>
    public static KeyDifference Masked(KeyDifference change) =>
        WithoutOld(
            change.ByElement is { } list
                ? change with
                {
                    ByElement = new([.. list.Changes.Select(WithoutOld)]),
                }
                : change
        );

    private static KeyDifference WithoutOld(KeyDifference change) =>
        change.Old is { Length: > 0 } && SecretMask.IsIn(change.New) && Masks(change.New!) > Masks(change.Old)
            ? change with
            {
                Old = SecretMask.Hidden,
                OldType = change.NewType,
            }
            : change;

    private static int Masks(string text) => SecretMask.AllIn(text).Count();
}
