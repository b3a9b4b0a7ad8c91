using System.Net;
using Concord.Server.Hosting.Web;
using Microsoft.AspNetCore.Http;

namespace Concord.Tests.Auth;

public sealed class TrustedProxiesTests
{
    [Theory]
    [InlineData("10.0.0.1", "192.0.2.7", "https", "https 192.0.2.7")]
    [InlineData("::ffff:10.0.0.1", "[2001:db8::7]:443", "", "http 2001:db8::7")]
    [InlineData("10.0.0.1", "", "HTTPS", "https 10.0.0.1")]
    [InlineData("10.0.0.1", "192.0.2.7, 10.0.0.2", "https, http", "https 192.0.2.7")]
    [InlineData("10.0.0.1", "192.0.2.7, 10.0.0.2", "https", "https 192.0.2.7")]
    [InlineData("10.0.0.1", "10.0.0.9, 192.0.2.7", "https, http", "http 192.0.2.7")]
    [InlineData("10.0.0.1", "192.0.2.7, unknown", "", "http 10.0.0.1")]
    [InlineData("192.0.2.1", "192.0.2.7", "https", "http 192.0.2.1")]
    public async Task Only_what_trusted_proxies_have_added_counts(string peer, string hops, string schemes, string seen)
    {
        var http = new DefaultHttpContext();
        (http.Connection.RemoteIpAddress, http.Request.Scheme) = (IPAddress.Parse(peer), "http");
        http.Request.Headers["X-Forwarded-For"] = hops;
        http.Request.Headers["X-Forwarded-Proto"] = schemes;

        await new TrustedProxies([IPNetwork.Parse("10.0.0.0/8")]).InvokeAsync(http, static _ => Task.CompletedTask);

        Assert.Equal(seen, $"{http.Request.Scheme} {http.Connection.RemoteIpAddress}");
    }
}
