using Concord.Documents.Merging;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases.Impacts;

/// <summary>
/// Tells from the documents alone whether a change can harm the fleet. Any other release is committed without waiting
/// for the other members, or for its impact.
/// </summary>
internal static class HarmSigns
{
    public static bool AreIn(ChangeContext context) =>
        context.Change.Documents.Any(static one => one.Deletes)
        || context.Foreign.Unnamed.Count > 0
        || context.ForCanaries.Append(context).Any(MayNeedNewRight);

    /// <summary>A view needs rights for its layers, and for the layers whose secrets are not overridden.</summary>
    private static bool MayNeedNewRight(ChangeContext context) =>
        (
            (context.Before.Store.Auth.IsEnabled || context.ReachesSecrets)
            && context.Change.Documents.Any(static one => one.Before is null || one.Path.IsImports)
        ) || context.Differences.Any(one => BecomesSecret(one) || (context.ReachesSecrets && MayUncover(one)));

    private static bool BecomesSecret(KeyDifference change) =>
        SecretMask.IsIn(change.New) && !SecretMask.IsIn(change.Old);

    /// <summary>Null and an empty list have no text, and hide the keys of lower layers too.</summary>
    private static bool MayUncover(KeyDifference change) =>
        change.Old is not null
        && (change.New is null or "" || change.Old is "" || change.OldIsNull || change.NewIsNull);
}
