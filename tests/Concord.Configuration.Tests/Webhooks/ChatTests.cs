using System.Text.Json.Nodes;
using Concord.Configuration.Webhooks;

namespace Concord.Tests.Webhooks;

public sealed class ChatTests
{
    [Theory]
    [InlineData("dingtalk", "msgtype", "text", "text/content")]
    [InlineData("wecom", "msgtype", "text", "text/content")]
    [InlineData("feishu", "msg_type", "text", "content/text")]
    [InlineData("teams", "attachments/0/content/type", "AdaptiveCard", "attachments/0/content/body/0/inlines/0/text")]
    public void Each_tool_gets_its_body_and_users_text_stays_text(string format, string field, string kind, string text)
    {
        var body = ChatMessage.Body(format, "<at user_id=\"all\"> <@ann> [a](b) {{DATE(x)}}\n发布");

        Assert.Equal(kind, At(body, field));
        Assert.Equal(
            "Concord: <·at user_id=\"all\"> <·@·ann> [a] (b) {·{·DATE(x)}}\n发布",
            At(body, text).Replace('\u200b', '·')
        );
    }

    [Fact]
    public void A_long_message_ends_with_the_last_whole_character_in_2048_bytes() =>
        Assert.Equal(
            "Concord: " + new string('发', 679),
            At(ChatMessage.Body("wecom", new('发', 900)), "text/content")
        );

    [Theory]
    [InlineData("wecom", 200, """{"errcode":0,"errmsg":"ok"}""", true, "")]
    [InlineData("wecom", 200, """{"errcode":-1,"errmsg":"busy\n"}""", false, ", errcode -1: \"busy\\n\"")]
    [InlineData("json", 200, """{"errcode":"40008"}""", false, ", errcode 40008")]
    [InlineData("feishu", 200, """{"code":0,"msg":"success"}""", true, "")]
    [InlineData("feishu", 200, """{"code":19024}""", false, ", code 19024")]
    [InlineData("chat", 200, """{"code":19002}""", false, ", code 19002")]
    [InlineData("chat", 200, """{"code":200}""", true, "")]
    [InlineData("json", 200, """{"code":1}""", true, ", code 1")]
    [InlineData("json", 500, """{"code":1}""", false, ", code 1")]
    [InlineData("chat", 200, "ok", true, "")]
    [InlineData("teams", 200, "1", true, "")]
    [InlineData("teams", 202, "", true, "")]
    public void An_error_code_is_a_failure(string format, int status, string body, bool isAccepted, string detail) =>
        Assert.Equal((isAccepted, $"HTTP {status}{detail}"), WebhookAnswer.Judge(format, status, body));

    private static string At(string? body, string path) =>
        (string)
            path.Split('/').Aggregate(JsonNode.Parse(body!), static (at, name) => name == "0" ? at![0] : at![name])!;
}
