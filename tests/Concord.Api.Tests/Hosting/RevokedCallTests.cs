using System.Buffers;
using System.Text;
using Concord.Api.Errors;
using Concord.Http.Calls;
using Concord.Kernel;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Hosting;

public sealed class RevokedCallTests
{
    [Theory]
    [InlineData("", "refusal")]
    [InlineData("answer", "answer")]
    public async Task A_refusal_is_not_appended_to_what_the_handler_has_written(string written, string expected)
    {
        using var body = new MemoryStream();
        using var call = new RequestMemory(new(100_000), "here");
        var http = new DefaultHttpContext { Response = { Body = body } };
        CountedAnswer.Begin(http, call, static () => { });
        http.Response.BodyWriter.Write(Encoding.UTF8.GetBytes(written));

        await new PlainErrors().RevokeAsync(http, ApiError.OutOfMemory);

        await http.Response.BodyWriter.FlushAsync(TestContext.Current.CancellationToken);
        Assert.Equal(expected, Encoding.UTF8.GetString(body.ToArray()));
    }

    private sealed class PlainErrors : ErrorFormat
    {
        public override Task WriteAsync(HttpContext http, RequestError failure) => http.Response.WriteAsync("refusal");
    }
}
