using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Concord.WebConsole.Pages.Documents;
using Concord.WebConsole.Shared;
using Google.Protobuf;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Configurations;

/// <summary>Takes one row of the diff out of a draft.</summary>
internal static partial class ChangeRevert
{
    /// <summary>The key to revert: a whole flag, or a whole list if elements were added, removed or moved.</summary>
    public static string KeyOf(KeyChange change) =>
        change.Flag?.Name
        ?? (change is { Kind: KeyChange.Types.Kind.Changed, ByElement: null } ? change.Key : UnitOf(change.Key));

    /// <summary>The list that a key is in; otherwise the key itself.</summary>
    public static string UnitOf(string key) => Index().Split(key, 2)[0];

    /// <summary>Identifies the changes that a page shows. An etag would cost the page a read of each draft.</summary>
    public static string Fingerprint(IEnumerable<KeyChange> changes)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var change in changes)
        {
            hash.AppendData(change.ToByteArray());
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    public static async Task RunAsync(Visit visit)
    {
        var (id, key) = (DocumentIds.Of(visit, visit.Form("name"), visit.Form("for")), visit.Form("revert"));

        // The version comes first, so that the server notices a write after the comparison.
        var found = await visit.Configs.GetConfigurationAsync(new() { Id = id }, cancellationToken: visit.Aborted);
        var changes = await DocumentIds.ChangesAsync(visit, id);
        var refusal =
            Fingerprint(changes) != visit.Form("seen") ? "the draft has changed since you opened the page"
            : found.Draft is { Removes: true } ? "the draft removes the whole document. Discard the draft instead"
            : null;
        if (refusal is not null)
        {
            throw new RpcException(new(StatusCode.Aborted, $"Nothing was reverted, because {refusal}."));
        }

        var draft = await visit.Configs.EditDraftAsync(
            new()
            {
                Id = id,
                Revert = key,
                IfMatch = found.Etag,
                Author = Authors.Of(visit),
            },
            cancellationToken: visit.Aborted
        );
        if (
            draft.Document is { } left
            && (found.Published?.Document.Equals(left) ?? string.IsNullOrWhiteSpace(left.Content))
        )
        {
            await visit.Configs.DiscardDraftAsync(
                new() { Id = id, IfMatch = draft.Etag },
                cancellationToken: visit.Aborted
            );
        }
    }

    [GeneratedRegex(":[0-9]+(?::|$)")]
    private static partial Regex Index();
}
