using Concord.Configuration.Drafts;
using Concord.Configuration.Encryption;
using Concord.Configuration.Resolution;
using Concord.Configuration.Storage;
using Concord.Documents.Formats;

namespace Concord.Configuration.Releases;

/// <summary>
/// Checks that views still fit with their secrets. If a key becomes secret, the release also records that its earlier
/// values must be encrypted, so that a crash cannot leave them in clear text.
/// </summary>
public sealed class SecretsPolicy : IChangePolicy
{
    internal const string OldCopies =
        "Older backups, exports, mirrors and cache files still hold them in clear text, and so do the store's old "
        + "revisions and log until they are compacted. Change the credentials to be safe.";

    public void Apply(ChangeContext context)
    {
        if (context.Before.Store.Get(SecretRecords.Keys.Span) is null)
        {
            return;
        }

        foreach (var change in context.Change.Documents.Where(static one => one.PreviousRelease > 0))
        {
            ProtectHistory(context, change);
        }

        if (MayReachSecrets(context))
        {
            foreach (var secrets in context.AffectedViews().Select(ViewSecrets.Of).OfType<ViewSecrets>())
            {
                secrets.RequireFit(context.After);
                context.ReachesSecrets = true;
            }
        }
    }

    private static void ProtectHistory(ChangeContext context, DocumentChange change)
    {
        var path = change.Path;
        var keys = SecretSealer.SecretsOf(path, change.After).Select(static one => one.Key).ToHashSet(KeyText.Identity);
        keys.ExceptWith(SecretSealer.SecretsOf(path, change.Before).Select(static one => one.Key));
        if (keys.Count == 0)
        {
            return;
        }

        context.Require(Unchanged.In(context.Before.Store, SecretRecords.Unprotected(path)));
        context.Write(SecretRecords.AddUnprotected(context.Before.Store, path, keys));
        if (SecretSealer.ValuesOf(path, change.Before).Any(one => keys.Contains(one.Key)))
        {
            context.Warn($"Keys of {path} become secret, and so do their values in earlier releases. {OldCopies}");
        }
    }

    /// <summary>It resolves nothing, so applications without secrets publish as fast as before.</summary>
    private static bool MayReachSecrets(ChangeContext context) =>
        ViewSecrets.MayBeIn(
            context.Before,
            context
                .Affected.Select(scope => ViewKey.OfAll(context.After, scope.Application, scope.Environment))
                .SelectMany(key => ViewLayers.Of(context.After, key).Scopes)
        );
}
