using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Documents;

/// <summary>Reads <see cref="SecretBox"/> and <see cref="SecretKeysField"/>.</summary>
internal static class SecretFields
{
    public const string Box = "secret";

    /// <summary>The mask of the key's present secret.</summary>
    public const string WasChecked = "was-secret";

    public const string KeyList = "secret-keys";

    /// <summary>The document has masks. What somebody types over one is a new secret.</summary>
    public const string HasMasks = "has-masks";

    public static string Sent(Visit visit, string field) =>
        visit.Http.Request is { Method: "POST", HasFormContentType: true } ? visit.Form(field) : "";

    /// <summary>The form that was sent may have a secret or a password, so no page may show its fields again.</summary>
    public static bool AreInForm(Visit visit) =>
        ((string[])[Box, WasChecked, KeyList, HasMasks, "password", "new-password"]).Any(name =>
            Sent(visit, name).Length > 0
        );

    /// <summary>A value for the field of a page that answers the form.</summary>
    public static string Returned(Visit visit, string value) => AreInForm(visit) ? "" : value;

    public static string[] Keys(Visit visit) =>
        visit.Form(KeyList).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <param name="isShownKey">An empty box makes a key plain only if the page has shown that key as secret.</param>
    public static void Take(Visit visit, EditDraftRequest request, string key, bool isShownKey)
    {
        if (request.Set.TryGetValue(key, out var value) && value.Length == 0 && visit.Form(WasChecked) is [_, ..] mask)
        {
            // The field of a secret begins empty, and a mask keeps its secret.
            request.Set[key] = mask;
        }

        if (request.Set.ContainsKey(key) && visit.Form(Box).Length > 0)
        {
            request.Secret.Add(key);
        }
        else if (isShownKey && visit.Form(WasChecked).Length > 0)
        {
            request.Plain.Add(key);
        }
    }
}
