using System.Net;

namespace Concord.Tests.Auth;

/// <summary>
/// The API refuses a caller before it has read the request. In the JSON API this must not look like a lost call.
/// </summary>
[ResourceTest]
public sealed class JsonRefusalTests
{
    [Theory]
    [InlineData("/v3/auth/role/delete", "role")]
    [InlineData("/v3/auth/user/delete", "name")]
    public async Task A_large_request_without_permission_gets_permission_denied(string path, string field)
    {
        await using var server = await AuthServer.EnabledAsync();
        using var http = new HttpClient { BaseAddress = new(server.Url) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", await server.TokenAsync("alice", "alice"));
        var body = $$"""{"{{field}}":"{{new string('r', 1_000_000)}}"}""";
        for (var asked = 0; asked < 50; asked++)
        {
            using var answer = await http.PostAsync(
                new Uri(path, UriKind.Relative),
                new StringContent(body),
                TestContext.Current.CancellationToken
            );
            var text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
            Assert.Equal(
                (HttpStatusCode.Forbidden, true),
                (answer.StatusCode, text.Contains("permission denied", StringComparison.Ordinal))
            );
        }
    }
}
