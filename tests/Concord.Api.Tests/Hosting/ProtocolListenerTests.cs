using Concord.Admission;
using Concord.Api;
using Concord.Api.Errors;
using Concord.Http;
using Concord.Kernel;
using Concord.Registry.Model;
using Concord.Tests.Auth;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Concord.Tests.Hosting;

/// <summary>A small protocol with its own port, paths, credentials and errors, added without changing a gate.</summary>
public sealed class ProtocolListenerTests(ProtocolListenerTests.Sample sample)
    : IClassFixture<ProtocolListenerTests.Sample>
{
    [Theory]
    [InlineData("/v1/apps?token=alice:alice", "200 alice")]
    [InlineData("/v1/apps", "401 unauthenticated")]
    [InlineData("/v1/apps?token=alice:wrong", "401 wrong_password")]
    [InlineData("/v1/admin?token=alice:alice", "403 permission_denied")]
    [InlineData("/v1/admin?token=root:root", "200 root")]
    [InlineData("/v1/status", "200 nobody")]
    [InlineData("/v1/full", "429 too_many_requests")]
    [InlineData("/v1/missing?token=alice:alice", "404 unknown_service")]
    [InlineData("/no/such/long/path", "401 unauthenticated")]
    public async Task The_gates_follow_the_policy_of_the_endpoint(string path, string expected) =>
        Assert.Equal(expected, await GetAsync(sample.Url, path));

    [Fact]
    public async Task Listeners_share_neither_routes_nor_ways_to_sign_in()
    {
        Assert.Equal("404 ", await GetAsync(sample.Url, "/metrics?token=root:root"));
        Assert.StartsWith("401 {", await GetAsync(new(sample.Host.Url), "/v1/status"));
        Assert.StartsWith("401 {", await GetAsync(new(sample.Host.Url), "/v1/apps?token=root:root"));
    }

    [Fact]
    public async Task A_permit_is_held_from_admission_until_the_response_starts() =>
        Assert.Equal("200 0 1 0", await GetAsync(sample.Url, "/v1/permits?token=alice:alice"));

    private static async Task<string> GetAsync(Uri server, string path)
    {
        using var http = new HttpClient();
        using var response = await http.GetAsync(new Uri(server, path));
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    public sealed class Sample : IAsyncLifetime
    {
        private static readonly EndpointPolicy Policy = EndpointPolicy.User with
        {
            Credentials = static request =>
                request.Query["token"] is [{ } pair] ? RequestCredentials.FromPair(pair) : null,
            Errors = new PlainErrors(),
            Work = WorkClass.ConfigRead,
        };

        public Uri Url => Host.Server.UrlsOf("sample")[0];

        internal AuthServer Host { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            var listener = new ProtocolListener("sample", [new("http://127.0.0.1:0")], Policy, static routes =>
                routes.Add(Policy, Map)
            );
            Host = await AuthServer.EnabledAsync(addServices: services => services.AddSingleton(listener));
        }

        public ValueTask DisposeAsync() => Host.DisposeAsync();

        private static void Map(IEndpointRouteBuilder routes)
        {
            routes.MapGet("/v1/apps", WhoAsync);
            routes.MapGet("/v1/admin", WhoAsync).WithMetadata(Policy with { Access = AccessLevel.Root });
            routes.MapGet("/v1/status", WhoAsync).WithMetadata(Policy with { Access = AccessLevel.Open });
            routes.MapGet("/v1/full", WhoAsync).WithMetadata(Policy with { Memory = new("tiny", 1) });
            routes.MapGet("/v1/missing", static _ =>
                throw new RegistryException(RegistryErrorCode.UnknownService, "No such service.", "", "Register it.")
            );
            routes.MapGet("/v1/permits", PermitsAsync);
        }

        private static Task WhoAsync(HttpContext http) =>
            http.Response.WriteAsync(http.Context().Caller?.User ?? "nobody");

        private static async Task PermitsAsync(HttpContext http)
        {
            var scheduler = http.RequestServices.GetRequiredService<AdmissionControl>().Scheduler(WorkClass.ConfigRead);
            var before = scheduler.InUse;
            await http.Context().AdmitAsync();
            await http.Response.WriteAsync($"{before} {scheduler.InUse}");
            await http.Response.WriteAsync($" {scheduler.InUse}");
        }
    }

    private sealed class PlainErrors : ErrorFormat
    {
        public override Task WriteAsync(HttpContext http, RequestError failure)
        {
            http.Response.StatusCode = ErrorStatus.Of(failure.Kind).Http;
            return http.Response.WriteAsync(failure.Word);
        }
    }
}
