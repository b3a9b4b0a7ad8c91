using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Concord.Admission;
using Concord.Checks;
using Concord.Registry.Model;
using Concord.Tests.Configs.Rest;
using Concord.Tests.Tls;
using Grpc.Health.V1;
using Grpc.HealthCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using HealthCheck = Concord.Registry.Model.HealthCheck;

namespace Concord.Tests.Registry;

/// <summary>
/// Tests checks of a real gRPC health service, and checks over TLS. A check over TLS passes only in a process that
/// trusts the authority, so TlsTests of the integration tests has that case.
/// </summary>
public sealed class GrpcCheckTests : IAsyncDisposable
{
    private readonly HealthProbes _probes = new(
        TestAdmission.Create(),
        new CheckTargets([IPNetwork.Parse("127.0.0.0/8")], [])
    );
    private readonly HealthServiceImpl _health = new();
    private readonly TestAuthority _authority = new();
    private WebApplication? _app;

    private Uri Url => new(_app!.Urls.Single());

    public async ValueTask DisposeAsync()
    {
        if (_app is not null)
        {
            await _app.DisposeAsync();
        }

        _probes.Dispose();
        _authority.Dispose();
    }

    [Fact]
    public async Task A_service_that_says_serving_is_passing_and_all_else_is_critical_with_its_word()
    {
        await ServeAsync();
        _health.SetStatus("", HealthCheckResponse.Types.ServingStatus.Serving);
        _health.SetStatus("shop.Orders", HealthCheckResponse.Types.ServingStatus.NotServing);
        _health.SetStatus("shop.Stock", HealthCheckResponse.Types.ServingStatus.ServiceUnknown);

        Assert.Equal(ProbeResult.Passing, await GrpcAsync(""));
        Assert.Equal(ProbeResult.Critical("it says NotServing"), await GrpcAsync("shop.Orders"));
        Assert.Equal(ProbeResult.Critical("it says ServiceUnknown"), await GrpcAsync("shop.Stock"));
        Assert.Equal(ProbeResult.Critical("gRPC status NotFound"), await GrpcAsync("shop.Nobody"));

        _health.SetStatus("shop.Orders", HealthCheckResponse.Types.ServingStatus.Serving);
        Assert.Equal(ProbeResult.Passing, await GrpcAsync("shop.Orders"));
    }

    [Fact]
    public async Task One_without_a_health_service_or_without_grpc_is_critical()
    {
        await ServeAsync(map: app => app.Run(context => context.Response.WriteAsync("hello")));
        Assert.Equal(CheckState.Critical, (await GrpcAsync("")).State);
    }

    [Fact]
    public async Task The_reason_does_not_quote_a_malformed_status()
    {
        await ServeAsync(map: app =>
            app.Run(context =>
            {
                context.Response.ContentType = "application/grpc";
                context.Response.Headers.GrpcStatus = "secret";
                return Task.CompletedTask;
            })
        );

        Assert.Equal(ProbeResult.Critical("the answer is not gRPC"), await GrpcAsync(""));
    }

    [Fact]
    public async Task Over_tls_a_certificate_that_is_not_trusted_is_critical_and_says_so()
    {
        await ServeAsync(_authority.Issue("target"));
        _health.SetStatus("", HealthCheckResponse.Types.ServingStatus.Serving);

        foreach (
            var result in (ProbeResult[])
                [await GrpcAsync(""), await _probes.RunAsync(Check(HealthCheckKind.Http, ""), default)]
        )
        {
            Assert.Equal(CheckState.Critical, result.State);
            Assert.Contains("certificate", result.Reason, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_check_does_not_load_the_issuer_that_a_certificate_names(bool isGrpc)
    {
        using var issuer = new TcpListener(IPAddress.Loopback, 0);
        issuer.Start();
        var place = new X509AuthorityInformationAccessExtension(null, [$"http://{issuer.LocalEndpoint}/ca.cer"]);
        await ServeAsync(_authority.Issue("target", extension: place));

        var result = await _probes.RunAsync(Check(isGrpc ? HealthCheckKind.Grpc : HealthCheckKind.Http, ""), default);

        Assert.Equal(CheckState.Critical, result.State);
        Assert.False(issuer.Pending());
    }

    [Fact]
    public async Task A_check_needs_a_place_for_a_long_certificate_and_returns_it()
    {
        var admission = TestAdmission.With(WorkClass.LongCheckHandshake, 1);
        var scheduler = admission.Scheduler(WorkClass.LongCheckHandshake);
        await scheduler.OccupyAsync("other", default);
        using var probes = new HealthProbes(admission, new CheckTargets([IPNetwork.Parse("127.0.0.0/8")], []));
        await ServeAsync(_authority.Issue("target", extension: new(new Oid("1.2.3.4"), new byte[20_000], false)));
        var check = Check(HealthCheckKind.Http, "");

        var waiting = await probes.RunAsync(check with { TimeoutMs = 1000 }, default);
        Assert.Equal(ProbeResult.Critical("no answer within 1000 ms"), waiting);

        scheduler.Vacate();
        Assert.Contains("certificate", (await probes.RunAsync(check, default)).Reason, StringComparison.Ordinal);
        Assert.True(scheduler.OccupyAsync("", default).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task The_handshake_of_a_check_waits_for_its_turn()
    {
        var admission = TestAdmission.Create();
        using var probes = new HealthProbes(admission, new CheckTargets([IPNetwork.Parse("127.0.0.0/8")], []));
        await ServeAsync(_authority.Issue("target"));

        var result = await admission
            .Scheduler(WorkClass.TargetCertificate)
            .AssertQueuesAsync(() => probes.RunAsync(Check(HealthCheckKind.Http, ""), default));

        Assert.Contains("certificate", result.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_check_keeps_no_session_so_the_next_one_gets_the_certificate_again()
    {
        // .NET keeps sessions only for names. In TLS 1.2, it does so before it checks the certificate.
        using var probes = new HealthProbes(
            TestAdmission.Create(),
            new CheckTargets([IPNetwork.Parse("127.0.0.0/8")], []) { Resolve = static _ => [IPAddress.Loopback] }
        );
        var certificate = _authority.Issue("target", extension: new(new Oid("1.2.3.4"), new byte[20_000], false));
        await ServeAsync(certificate, protocols: SslProtocols.Tls12);
        var check = Check(HealthCheckKind.Http, "") with { Target = $"https://{Guid.NewGuid():N}.test:{Url.Port}/" };
        Assert.Contains("certificate", (await probes.RunAsync(check, default)).Reason, StringComparison.Ordinal);

        using var withoutPlaces = new HealthProbes(
            TestAdmission.With(WorkClass.LongCheckHandshake, 0),
            new CheckTargets([IPNetwork.Parse("127.0.0.0/8")], []) { Resolve = static _ => [IPAddress.Loopback] }
        );
        var second = await withoutPlaces.RunAsync(check with { TimeoutMs = 1000 }, default);

        Assert.Equal(ProbeResult.Critical("no answer within 1000 ms"), second);
    }

    private Task<ProbeResult> GrpcAsync(string service) =>
        _probes.RunAsync(Check(HealthCheckKind.Grpc, service), default);

    private CheckSpec Check(HealthCheckKind kind, string service) =>
        HealthCheck.From(kind, Url.ToString(), "", service, 0, 1000, 20_000, 2, 3, [], "check").Spec!;

    private async Task ServeAsync(
        IssuedCertificate? certificate = null,
        Action<WebApplication>? map = null,
        SslProtocols protocols = SslProtocols.None
    )
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
            {
                listen.Protocols = certificate is null ? HttpProtocols.Http2 : HttpProtocols.Http1AndHttp2;
                if (certificate is not null)
                {
                    // Offline, so that the target itself does not load the issuer of its certificate.
                    var own = X509Certificate2.CreateFromPemFile(certificate.File, certificate.KeyFile);
                    var context = SslStreamCertificateContext.Create(own, null, offline: true);
                    listen.UseHttps(
                        new TlsHandshakeCallbackOptions
                        {
                            OnConnection = _ =>
                                ValueTask.FromResult(
                                    new SslServerAuthenticationOptions
                                    {
                                        ServerCertificateContext = context,
                                        EnabledSslProtocols = protocols,
                                    }
                                ),
                        }
                    );
                }
            }));
        builder.Services.AddGrpc();
        builder.Services.AddSingleton(_health);
        _app = builder.Build();
        (map ?? (static app => app.MapGrpcService<HealthServiceImpl>()))(_app);
        await _app.StartAsync(RestServer.Patience);
    }
}
