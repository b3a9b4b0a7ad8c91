using System.Net;
using System.Security.Cryptography;
using System.Text;
using Concord.Client;
using Concord.Client.Configs;
using Concord.Protocol.V1;
using Concord.Server.Hosting;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Concord.Cli.Development;

/// <summary>
/// What the libraries take for their cluster under <c>concord dev</c>: settings, flags and services on a free port of
/// the loopback address. It lends the person's rights to its callers, so they need the token of this run.
/// </summary>
internal sealed class DevServer : IAsyncDisposable
{
    /// <summary>The person's own credentials, which would give the program all their rights.</summary>
    public static readonly string[] Credentials =
    [
        ConcordCredentials.UserVariable,
        ConcordCredentials.PasswordVariable,
        ConcordCredentials.TokenFileVariable,
        ConcordTlsOptions.CaFileVariable,
        ConcordTlsOptions.CertificateFileVariable,
        ConcordTlsOptions.KeyFileVariable,
        "CONCORD_CONTEXT",
    ];

    private static readonly string[] Methods =
    [
        "/concord.v1.Configs/Watch",
        "/concord.v1.Configs/GetEffective",
        "/concord.v1.Registry/Register",
        "/concord.v1.Registry/Watch",
        "/concord.v1.Registry/ListServiceInstances",
    ];

    private readonly string _token = $"concord_dev_{RandomNumberGenerator.GetHexString(32, lowercase: true)}";
    private readonly WebApplication _web;

    private DevServer(WebApplication web) => _web = web;

    public static async Task<DevServer> StartAsync(DevSettings settings, DevServices services, CancellationToken stop)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(Listen);
        builder.Services.AddSingleton<IHostLifetime, WithoutSignals>().AddSingleton<DevAuthService>().AddRoutingCore();
        builder.Services.AddSingleton(new DevConfigsService(settings)).AddSingleton(new DevRegistryService(services));
        builder.Services.AddGrpc(static grpc => grpc.EnableDetailedErrors = true);

        var server = new DevServer(builder.Build());
        server._web.Use(server.ServeAsync);
        server._web.MapGrpcService<DevAuthService>();
        server._web.MapGrpcService<DevConfigsService>();
        server._web.MapGrpcService<DevRegistryService>();
        new DevRoutes(settings, services).MapTo(server._web);
        await server._web.StartAsync(stop);
        return server;
    }

    /// <summary>The error of the servers, or their absence, as the program's library understands it.</summary>
    public static (StatusCode Status, ErrorDetail Detail) ErrorOf(ConcordException error) =>
        error is ConcordServerException refused
            ? (refused.Status, refused.Detail)
            : (StatusCode.Unavailable, new() { Code = "unavailable", Message = error.Message });

    public static RpcException ToRpc(ConcordException error)
    {
        var (status, detail) = ErrorOf(error);
        return new(new(status, detail.Message), new Metadata { { ConcordHeaders.Error, detail.ToByteArray() } });
    }

    /// <summary>The caches are off, because local values must not become the last known good ones.</summary>
    public Dictionary<string, string> VariablesFor(ConfigurationView view) =>
        new()
        {
            [ConcordEndpoints.EnvironmentVariable] = _web.Urls.Single(),
            [ConcordCredentials.TokenVariable] = _token,
            ["CONCORD_CACHE_DIR"] = "off",
            ["Concord__Application"] = view.Application,
            ["Concord__Environment"] = view.Environment,
            ["Concord__Cache__Enabled"] = "false",
        };

    public async ValueTask DisposeAsync()
    {
        // The program has ended, so no request is worth waiting for.
        await _web.StopAsync(new CancellationToken(canceled: true));
        await _web.DisposeAsync();
    }

    private static void Listen(KestrelServerOptions kestrel)
    {
        // Kestrel takes each connection of HTTP/2 for one with TLS, but its requests name the scheme http.
        kestrel.AllowAlternateSchemes = true;
        kestrel.Listen(IPAddress.Loopback, 0, static port => port.Use(static next => one => ChooseAsync(one, next)));

        static async Task ChooseAsync(ConnectionContext connection, ConnectionDelegate next)
        {
            if (await Http2Preface.BeginsAsync(connection) is true)
            {
                Http2Preface.TellKestrel(connection);
            }

            await next(connection);
        }
    }

    private static Task RefuseAsync(HttpContext http, StatusCode status, ErrorDetail detail)
    {
        if (!IsGrpc(http))
        {
            return DevRoutes.RefuseAsync(http, status, detail);
        }

        http.Response.ContentType = "application/grpc";
        http.Response.Headers.GrpcStatus = $"{(int)status}";
        http.Response.Headers.GrpcMessage = Uri.EscapeDataString(detail.Message);
        http.Response.Headers[ConcordHeaders.Error] = Convert.ToBase64String(detail.ToByteArray());
        return Task.CompletedTask;
    }

    private static bool IsGrpc(HttpContext http) =>
        http.Request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) is true;

    private Task ServeAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Request.Path == DevAuthService.Path)
        {
            return next(http);
        }

        var token = http.Request.Headers.Authorization.ToString().Split(' ')[^1];
        if (!CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(token), Encoding.UTF8.GetBytes(_token)))
        {
            var detail = new ErrorDetail
            {
                Code = "permission_denied",
                Message = "'concord dev' serves only the program that it has started.",
                Remedy = "Sign in with the token in CONCORD_TOKEN, and with no other credentials.",
            };
            return RefuseAsync(http, StatusCode.PermissionDenied, detail);
        }

        if (IsGrpc(http) ? !Methods.Contains(http.Request.Path.Value) : http.GetEndpoint() is null)
        {
            var detail = new ErrorDetail
            {
                Code = "unsupported",
                Message = $"'concord dev' serves settings, flags and services, but not {http.Request.Path}.",
                Remedy = "For locks, keys and other APIs, use 'concord-server --dev'.",
            };
            return RefuseAsync(http, StatusCode.Unimplemented, detail);
        }

        return next(http);
    }

    /// <summary>Signals are for the program, which needs this server until it has stopped.</summary>
    private sealed class WithoutSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
