using Concord.Protocol.V1;
using Concord.WebConsole.Hosting;

namespace Concord.WebConsole.Pages.Documents;

/// <summary>Reads <see cref="SecretBox"/> and <see cref="SecretKeysField"/>.</summary>
internal static class SecretFields
{
    public const string Box = "secret";

    public const string WasChecked = "was-secret";

    public const string KeyList = "secret-keys";

    public static string Sent(Visit visit, string field) =>
        visit.Http.Request is { Method: "POST", HasFormContentType: true } ? visit.Form(field) : "";

    public static string[] Keys(Visit visit) =>
        visit.Form(KeyList).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <param name="isShownKey">An empty box makes a key plain only if the page has shown that key as secret.</param>
    public static void Take(Visit visit, EditDraftRequest request, string key, bool isShownKey)
    {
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
