using System.Diagnostics;
using System.Text.Json;
using Grpc.Core;

namespace Concord.Tests.Compatible;

/// <summary>A process that registers once, and again only on the sign that the real clients of its API obey.</summary>
/// <param name="api">"nacos", "nacos-http", "eureka" or "consul".</param>
internal sealed class LiveClient(AdapterHost host, string api, string service, int member) : IDisposable
{
    private const string User = "alice:alice";

    private readonly Stopwatch _sinceLogin = new();
    private JavaClient? _connection;
    private Task _stream = Task.CompletedTask;
    private TimeSpan _tokenLasts;
    private string _token = "";
    private bool _isRegistered;

    public string Api => api;

    /// <summary>Tells its registration from that of another process with the same address.</summary>
    public string Mark { get; } = $"{Guid.NewGuid():N}";

    public int Registrations { get; private set; }

    public bool BelievesRegistered => _isRegistered && (api != "nacos" || !_stream.IsCompleted);

    /// <summary>Its last registration was made with access control.</summary>
    public bool WasIdentified { get; private set; }

    private string NacosQuery => $"serviceName={service}&ip=127.0.0.1&port=80&accessToken={_token}";

    /// <summary>Does what the client's timers do.</summary>
    public async Task TickAsync()
    {
        if (api is "nacos" or "nacos-http" && _sinceLogin.Elapsed >= _tokenLasts)
        {
            var login = await SendAsync("POST /nacos/v1/auth/login?username=alice&password=alice");
            _token = $"{login.Is(200).Json.GetProperty("accessToken")}";
            _tokenLasts = TimeSpan.FromSeconds(0.9 * login.Json.GetProperty("tokenTtl").GetInt32());
            _sinceLogin.Restart();
        }

        if (api == "nacos" && _stream.IsCompleted)
        {
            _connection?.Dispose();
            member = (member + 1) % 3;
            _connection = await JavaClient.ConnectAsync(host, member);
            (_stream, _isRegistered) = (_connection.UntilEndedAsync(), false);
        }

        if (!_isRegistered || await IsToldToRegisterAsync())
        {
            WasIdentified = host.Server().Replica.View.Auth.IsEnabled;
            _isRegistered = await RegisterAsync();
            Registrations += _isRegistered ? 1 : 0;
        }
    }

    public Task DeregisterAsync() =>
        api switch
        {
            "nacos" => CallAsync("InstanceRequest", "deregisterInstance"),
            "nacos-http" => DeleteOverHttpAsync(),
            "eureka" => SendAsync($"DELETE /eureka/apps/{service}/one"),
            _ => SendAsync($"PUT /v1/agent/service/deregister/{service}"),
        };

    public Task DeleteOverHttpAsync() => SendAsync($"DELETE /nacos/v1/ns/instance?{NacosQuery}");

    public void Dispose() => _connection?.Dispose();

    private async Task<bool> IsToldToRegisterAsync()
    {
        switch (api)
        {
            case "nacos":
                // Only the end of its stream tells this client.
                await CallAsync("HealthCheckRequest", "");
                return false;
            case "nacos-http":
                var beat = await SendAsync($"PUT /nacos/v1/ns/instance/beat?{NacosQuery}");
                return beat.Status == 200 && beat.Json.GetProperty("code").GetInt32() == 20404;
            case "eureka":
                // Several clients throw on a body, and miss the status.
                return await SendAsync($"PUT /eureka/apps/{service}/one") is { Status: 404, Text: "" };
            default:
                return await SendAsync($"PUT /v1/agent/check/pass/service:{service}") is { Status: 404 };
        }
    }

    private async Task<bool> RegisterAsync()
    {
        if (api == "nacos")
        {
            return await CallAsync("InstanceRequest", "registerInstance");
        }

        var reply = await (
            api switch
            {
                "nacos-http" => SendAsync(
                    $"POST /nacos/v1/ns/instance?{NacosQuery}&metadata=preserved.heart.beat.timeout=600000"
                ),
                "eureka" => SendAsync(
                    $"POST /eureka/apps/{service}",
                    new
                    {
                        instance = new
                        {
                            app = service,
                            instanceId = "one",
                            hostName = "127.0.0.1",
                            port = 80,
                            leaseInfo = new { durationInSecs = 600 },
                        },
                    }
                ),
                _ => SendAsync(
                    "PUT /v1/agent/service/register",
                    new
                    {
                        Name = service,
                        Port = 80,
                        Check = new { TTL = "10m", Status = "passing" },
                    }
                ),
            }
        );
        return reply.Status < 300;
    }

    private async Task<bool> CallAsync(string request, string type)
    {
        var instance = new
        {
            ip = "127.0.0.1",
            port = 80,
            metadata = new { mark = Mark },
        };
        var body = new
        {
            type,
            serviceName = service,
            instance,
        };
        try
        {
            _connection!.Token = _token;
            var answer = await _connection.SendAsync(request, JsonSerializer.Serialize(body));
            return JsonElement.Parse(answer.Body.Json.Span).GetProperty("errorCode").GetInt32() == 0;
        }
        catch (RpcException)
        {
            // The member has closed the connection, which ends the stream too.
            return false;
        }
    }

    private Task<Reply> SendAsync(string request, object? body = null) =>
        host.SendAsync(
            api == "nacos-http" ? "nacos" : api,
            request,
            body is null ? null : JsonSerializer.Serialize(body),
            api == "eureka" ? User : null,
            member,
            ("Accept", "application/json"),
            ("X-Consul-Token", User)
        );
}
