using Concord.Documents.Formats;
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

    /// <summary>
    /// False if no view gets a secret from a further layer. The shape of a document decides which keys of the other
    /// layers it hides: a list replaces the lower one, and a group with the same keys does not.
    /// </summary>
    internal static bool MayAddSecret(DocumentChange change, IEnumerable<KeyDifference> keys, bool reachesSecrets) =>
        keys.Any(static one => SecretMask.IsIn(one.New) && !SecretMask.IsIn(one.Old))
        || (reachesSecrets && !KeepsShape(change));

    /// <summary>A view needs rights for its layers, and for the layers whose secrets are not overridden.</summary>
    private static bool MayNeedNewRight(ChangeContext context, bool reachesSecrets)
    {
        var documents = context.Change.Documents;
        if (
            (context.Before.Store.Auth.IsEnabled || reachesSecrets)
            && documents.Any(static one => one.Before is null || one.Path.IsImports)
        )
        {
            return true;
        }

        var keys = context.Differences.ToLookup(static one => one.Path);
        return documents.Any(one => MayAddSecret(one, keys[one.Path], reachesSecrets));
    }

    private static bool KeepsShape(DocumentChange change) =>
        change is { Before: { } before, After: { } after }
        && HaveOneShape(before.Parse(change.Path.Name), after.Parse(change.Path.Name));

    private static bool HaveOneShape(ConfigNode before, ConfigNode after) =>
        ShapeOf(before) == ShapeOf(after)
        && before.Children.Zip(after.Children, HaveOneShape).All(static isSame => isSame);

    private static (string, bool, bool, int, bool?, bool?) ShapeOf(ConfigNode node) =>
        (node.Name, node.IsList, node.HasOldRules, node.Children.Count, node.Value?.IsNull, node.Value?.IsBlank);
}
