using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;
using Grpc.Core;

namespace Concord.WebConsole.Pages.Documents;

/// <summary>A key of one document as it is now.</summary>
/// <param name="Etag">The version of the document. <see cref="EditorModel.Missing"/> if there is none, and empty if the
/// visitor may not read it.</param>
/// <param name="Published">What instances get, and from where; null if the key is not set.</param>
/// <param name="Own">The value in the draft, or else in the published document; null if the document does not set the
/// key.</param>
/// <param name="IsRemoved">The draft removes the key from the document.</param>
public sealed record PresentKey(string Etag, ExplainResponse.Types.Entry? Published, string? Own, bool IsRemoved)
{
    /// <summary>The field with the key whose value a page has shown.</summary>
    public const string ShownField = "shown";

    /// <summary>The value to begin with when somebody changes the key.</summary>
    public string? Newest => Own ?? (IsRemoved ? null : Published?.RawValue);

    /// <summary>What its field begins with. Typing must replace a secret, not join its mask.</summary>
    public string FirstText => SecretMask.IsIn(Newest) ? "" : Newest ?? "";

    public static async Task<PresentKey> ReadAsync(Visit visit, ConfigurationId id, string key)
    {
        // The version comes first. If somebody writes between these calls, the page shows a value that is newer than
        // the version, and saving finds the conflict. In the opposite order, saving would overwrite a value that nobody
        // saw.
        var (etag, hasDraft, keepsReferences) = await DocumentAsync(visit, id);
        if (key.Length == 0)
        {
            return new(etag, null, null, IsRemoved: false);
        }

        var published = await PublishedAsync(visit, id, key);
        if (keepsReferences && published is not null)
        {
            // The raw value has '$${' for the text '${'. This document would give that to instances as it is.
            published.RawValue = published.Value;
        }

        var own = published is not null && IsSame(published.Source.Id, id) ? published.RawValue : null;
        return (hasDraft ? await ChangeAsync(visit, id, one => Names(key, one.Key)) : null) switch
        {
            null => new(etag, published, own, IsRemoved: false),
            { Kind: KeyChange.Types.Kind.Removed } => new(etag, published, null, IsRemoved: true),
            var change => new(etag, published, change.NewValue, IsRemoved: false),
        };
    }

    /// <summary>
    /// Sets or removes a key, unless the document has a value for it that the writer has not seen. Then the result is
    /// null, and nothing is saved.
    /// </summary>
    /// <param name="request">With the version that the writer has read, and one key.</param>
    public static async Task<Draft?> SaveAsync(Visit visit, EditDraftRequest request)
    {
        var key = request.Set.Keys.Concat(request.Remove).First();
        var hasSeen = key.Equals(visit.Form(ShownField), StringComparison.OrdinalIgnoreCase);
        if (!hasSeen || request.IfMatch == EditorModel.Missing)
        {
            var present = await ReadAsync(visit, request.Id, key);
            if (present.Own is { } own && (!request.Set.TryGetValue(key, out var value) || own != value))
            {
                return null;
            }

            request.IfMatch = present.Etag;
        }

        // The server removes a key with all keys below it, and the page has not shown those.
        if (
            request.Remove.Count > 0
            && await ChangeAsync(visit, request.Id, one =>
                one.Kind != KeyChange.Types.Kind.Removed && Holds(key, one.Key)
            )
                is { } below
        )
        {
            throw new RpcException(
                new(
                    StatusCode.FailedPrecondition,
                    $"Removing '{key}' would also remove '{below.Key}', which a draft has set. "
                        + "Remove that key first, or edit the document."
                )
            );
        }

        SecretFields.Take(visit, request, key, hasSeen);
        return await visit.Configs.EditDraftAsync(request, cancellationToken: visit.Aborted);
    }

    internal static bool Holds(string typed, string key) =>
        key.Length > typed.Length && key[typed.Length] == ':' && Names(typed, key[..typed.Length]);

    /// <summary>The server treats <c>Pricing.Discount</c> as <c>Pricing:Discount</c>.</summary>
    /// <remarks>The lengths come first, because a form's key may have a megabyte and meets each change.</remarks>
    internal static bool Names(string typed, string key) =>
        key.Length == typed.Length
        && (
            key.Equals(typed, StringComparison.OrdinalIgnoreCase)
            || (
                !typed.Contains(':', StringComparison.Ordinal)
                && key.Equals(typed.Replace('.', ':'), StringComparison.OrdinalIgnoreCase)
            )
        );

    /// <summary>Names are stored as they were first written, and compared without regard to case.</summary>
    private static bool IsSame(ConfigurationId one, ConfigurationId other) =>
        one.Selector.Count == 0
        && one.Application.Equals(other.Application, StringComparison.OrdinalIgnoreCase)
        && one.Environment.Equals(other.Environment, StringComparison.OrdinalIgnoreCase)
        && one.Name.Equals(other.Name, StringComparison.OrdinalIgnoreCase);

    private static async Task<(string Etag, bool HasDraft, bool KeepsReferences)> DocumentAsync(
        Visit visit,
        ConfigurationId id
    )
    {
        try
        {
            var found = await visit.Configs.GetConfigurationAsync(new() { Id = id }, cancellationToken: visit.Aborted);
            var newest = found.Draft?.Document ?? found.Published?.Document;
            return (found.Etag, found.Draft is not null, newest?.References == References.Keep);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.NotFound)
        {
            return (EditorModel.Missing, false, false);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            // The visitor may write the document but not read it. Then there is no version to compare.
            return ("", false, false);
        }
    }

    private static async Task<ExplainResponse.Types.Entry?> PublishedAsync(Visit visit, ConfigurationId id, string key)
    {
        try
        {
            var view = new ViewId
            {
                Application = id.Application,
                Environment = id.Environment,
                Names = { id.Name },
            };
            return (
                await visit.Configs.ExplainAsync(new() { View = view, Key = key }, cancellationToken: visit.Aborted)
            ).Entries.FirstOrDefault(entry => Names(key, entry.Key));
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.NotFound or StatusCode.PermissionDenied)
        {
            return null;
        }
    }

    /// <summary>The first such change of the draft; null if it has none.</summary>
    private static async Task<KeyChange?> ChangeAsync(Visit visit, ConfigurationId id, Func<KeyChange, bool> isWanted)
    {
        try
        {
            return (await DocumentIds.ChangesAsync(visit, id)).FirstOrDefault(isWanted);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            // The visitor may write the document but not read all of it.
            return null;
        }
    }
}
