using System.Buffers;
using System.Text;
using Concord.Api.Errors;
using Concord.Http.Calls;
using Concord.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Concord.Tests.Hosting;

public sealed class RevokedCallTests
{
    [Theory]
    [InlineData(200, "", "refusal")]
    [InlineData(401, "error", "error")]
    [InlineData(200, "half an ans", null)]
    public async Task A_refusal_is_not_appended_to_a_body(int status, string written, string? expected)
    {
        using var body = new MemoryStream();
        using var call = new RequestMemory(new(100_000), "here");
        var http = new DefaultHttpContext { Response = { Body = body, StatusCode = status } };
        var lifetime = new Lifetime();
        http.Features.Set<IHttpRequestLifetimeFeature>(lifetime);
        CountedAnswer.Begin(http, call, static () => { });
        http.Response.BodyWriter.Write(Encoding.UTF8.GetBytes(written));

        await new PlainErrors().RevokeAsync(http, ApiError.OutOfMemory);

        await http.Response.BodyWriter.FlushAsync(TestContext.Current.CancellationToken);
        Assert.Equal(expected, lifetime.IsAborted ? null : Encoding.UTF8.GetString(body.ToArray()));
    }

    private sealed class Lifetime : IHttpRequestLifetimeFeature
    {
        public CancellationToken RequestAborted { get; set; }

        public bool IsAborted { get; private set; }

        public void Abort() => IsAborted = true;
    }

    private sealed class PlainErrors : ErrorFormat
    {
        public override Task WriteAsync(HttpContext http, RequestError failure) => http.Response.WriteAsync("refusal");
    }
}
