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
        || context.ForCanaries.Append(context).Any(static one => MayNeedNewRight(one, one.ReachesSecrets));

    /// <summary>It holds whether or not <see cref="SecretsPolicy"/> has looked at the views.</summary>
    public static bool MayLockOut(ChangeContext context) =>
        context.Change.Documents.Any(static one => one.Deletes) || MayNeedNewRight(context, reachesSecrets: true);

    /// <summary>False if no view gets a secret from a further layer through this change of a key.</summary>
    internal static bool MayAddSecret(KeyDifference change, bool reachesSecrets) =>
        BecomesSecret(change) || (reachesSecrets && MayUncover(change));

    /// <summary>A view needs rights for its layers, and for the layers whose secrets are not overridden.</summary>
    private static bool MayNeedNewRight(ChangeContext context, bool reachesSecrets) =>
        (
            (context.Before.Store.Auth.IsEnabled || reachesSecrets)
            && context.Change.Documents.Any(static one => one.Before is null || one.Path.IsImports)
        ) || context.Differences.Any(one => MayAddSecret(one, reachesSecrets));

    private static bool BecomesSecret(KeyDifference change) =>
        SecretMask.IsIn(change.New) && !SecretMask.IsIn(change.Old);

    /// <summary>Null and an empty list have no text, and hide the keys of lower layers too.</summary>
    private static bool MayUncover(KeyDifference change) =>
        change.Old is not null
        && (change.New is null or "" || change.Old is "" || change.OldIsNull || change.NewIsNull);
}
