using System.Text;
using System.Text.Json;
using System.Text.Unicode;

namespace Concord.Configuration.Webhooks;

/// <summary>
/// The bodies that chat tools take. A user's message must not mention people, or hide a link behind other words.
/// </summary>
internal static class ChatMessage
{
    public const string Slack = "chat";

    /// <summary>WeCom's limit for a text, which is the lowest.</summary>
    private const int BytesMax = 2048;

    public static IReadOnlyList<string> Formats { get; } = [Slack, "teams", "dingtalk", "feishu", "wecom"];

    /// <returns>Null if the format is not that of a chat.</returns>
    public static string? Body(string format, string summary)
    {
        var text = new StringBuilder(summary).Replace("@", "@\u200b").Replace("](", "] (");
        return format switch
        {
            Slack => $$"""{"text":"{{WithEntities(text)}}"}""",
            "dingtalk" or "wecom" => $$$"""{"msgtype":"text","text":{"content":"{{{Plain(text)}}}"}}""",
            "feishu" => $$$"""{"msg_type":"text","content":{"text":"{{{Plain(text)}}}"}}""",

            // A TextBlock would render Markdown.
            "teams" => $$"""
                {"type":"message","attachments":[{"contentType":"application/vnd.microsoft.card.adaptive",
                "content":{"type":"AdaptiveCard","version":"1.2",
                "body":[{"type":"RichTextBlock","inlines":[{"type":"TextRun","text":"{{Plain(text)}}"}]}]} }]}
                """,
            _ => null,
        };
    }

    private static JsonEncodedText WithEntities(StringBuilder text) =>
        JsonEncodedText.Encode(
            Encoding.UTF8.GetBytes(text.Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;").ToString())
        );

    /// <summary>
    /// A space without width breaks tags and the date functions of cards. The prefix is the keyword by which the bots
    /// of DingTalk and Feishu admit a message.
    /// </summary>
    private static JsonEncodedText Plain(StringBuilder text)
    {
        Span<byte> bytes = stackalloc byte[BytesMax];
        Utf8.FromUtf16($"Concord: {text.Replace("<", "<\u200b").Replace("{", "{\u200b")}", bytes, out _, out var count);
        return JsonEncodedText.Encode(bytes[..count]);
    }
}
