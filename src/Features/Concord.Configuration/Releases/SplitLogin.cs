using Concord.Configuration.Storage;
using Concord.Documents.Formats;
using Concord.Documents.Merging;
using Concord.Protocol.V1;

namespace Concord.Configuration.Releases;

/// <summary>
/// Finds a key that goes back although a secret of its group stays, and that one release has changed with it. An old
/// user name with the new password has never worked.
/// </summary>
internal static class SplitLogin
{
    /// <param name="rest">What goes back of a document.</param>
    public static (string Secret, string Other)? Find(
        ConfigState state,
        ChangeSet undo,
        DocumentChange rest,
        IEnumerable<KeptValue> kept
    )
    {
        var secrets = kept.Where(one => one.Path == rest.Path)
            .Select(static one => one.Name)
            .ToHashSet(KeyText.Identity);
        var groups = secrets.Select(GroupOf).Where(static group => group.Length > 0).ToHashSet(KeyText.Identity);
        var others = KeyDiff
            .Of(rest.Path, rest.Before, rest.After)
            .Select(static one => one.Key)
            .Where(key => groups.Contains(GroupOf(key)))
            .ToHashSet(KeyText.Identity);
        var pairs =
            from release in others.Count == 0 ? [] : Undone(state, undo, rest)
            from secret in release
            where secrets.Contains(secret.Key) && SecretMask.IsIn(secret.Old) && SecretMask.IsIn(secret.New)
            from other in release
            where others.Contains(other.Key) && KeyText.Identity.Equals(GroupOf(other.Key), GroupOf(secret.Key))
            select ((string, string)?)(secret.Key, other.Key);
        return pairs.FirstOrDefault();
    }

    /// <summary>The changes of each version that the undo takes back. Pruned versions join the next one.</summary>
    private static IEnumerable<List<KeyDifference>> Undone(ConfigState state, ChangeSet undo, DocumentChange rest)
    {
        var before = undo.Documents.First(one => one.Path == rest.Path).After;
        var later =
            undo.Reverts > 0
                ? [rest.Before]
                : state
                    .Versions(rest.Path)
                    .Where(one => one > undo.RollbackTo)
                    .Select(one => state.At(rest.Path, one).Document);
        foreach (var after in later)
        {
            state.Checkpoint();
            yield return [.. KeyDiff.Of(rest.Path, before, after)];
            before = after;
        }
    }

    /// <summary>Environment files group their keys with '_'.</summary>
    private static string GroupOf(string key) => key[..Math.Max(0, key.AsSpan().LastIndexOfAny(':', '_'))];
}
