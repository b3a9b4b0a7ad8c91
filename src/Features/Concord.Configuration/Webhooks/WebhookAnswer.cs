using System.Text.Json;

namespace Concord.Configuration.Webhooks;

/// <summary>Judges an answer. DingTalk, WeCom and Feishu refuse with status 200, and a code in the body.</summary>
internal static class WebhookAnswer
{
    public static (bool IsAccepted, string Result) Judge(string format, int status, string body)
    {
        var (isAccepted, result) = (status is >= 200 and < 300, $"HTTP {status}");
        var answer = Parse(body);
        if (Error(answer, "errcode", "errmsg") is { } error)
        {
            return (false, $"{result}, {error}");
        }

        // Many programs report their success with a code such as 1 or 20000, so theirs is only shown.
        return Error(answer, "code", "msg") is { } other
            ? (isAccepted && format == WebhookRequest.Json, $"{result}, {other}")
            : (isAccepted, result);
    }

    private static JsonElement Parse(string body)
    {
        try
        {
            return body.Length > 0 ? JsonElement.Parse(body) : default;
        }
        catch (JsonException)
        {
            // Slack answers "ok", for example.
            return default;
        }
    }

    /// <summary>The message stays JSON, so that its line breaks and escapes do not reach a terminal.</summary>
    private static string? Error(JsonElement answer, string code, string message) =>
        answer.ValueKind == JsonValueKind.Object
        && answer.TryGetProperty(code, out var value)
        && long.TryParse(value.GetRawText().Trim('"'), out var number)
        && number is not (0 or (>= 200 and < 300))
            ? $"{code} {number}{(answer.TryGetProperty(message, out var text) ? $": {text.GetRawText()}" : "")}"
            : null;
}
