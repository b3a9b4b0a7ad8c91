using System.Diagnostics;
using System.Net;
using Concord.Tests.Client;
using Concord.Tests.Mirrors;
using Concord.Tests.Redis;

namespace Concord.Tests.Secrets;

/// <summary>A Vault in development mode for one test: on loopback, in memory, with KV version 2 at "secret".</summary>
internal sealed class RealVault : IAsyncDisposable
{
    public const string Token = "test-root";

    private readonly Process _process;
    private readonly HttpClient _http;

    private RealVault()
    {
        _http = new() { BaseAddress = Address, DefaultRequestHeaders = { { "X-Vault-Token", Token } } };
        string[] arguments =
        [
            "server",
            "-dev",
            "-dev-no-store-token",
            $"-dev-root-token-id={Token}",
            $"-dev-listen-address={Address.Authority}",
            "-log-level=error",
        ];
        _process = Process.Start(
            new ProcessStartInfo("vault", arguments)
            {
                RedirectStandardOutput = true,
                Environment =
                {
                    ["CHECKPOINT_DISABLE"] = "1",
                    ["AWS_EC2_METADATA_DISABLED"] = "true",
                    ["DBUS_SESSION_BUS_ADDRESS"] = "disabled:",
                    ["SNOWFLAKE_DISABLE_PLATFORM_DETECTION"] = "true",
                },
            }
        )!;
    }

    public Uri Address { get; } = new($"http://127.0.0.1:{ReservedPorts.Next()}");

    public static async Task<RealVault> StartAsync()
    {
        Tier.AssertMayStart("vault");
        Assert.SkipUnless(Programs.Has("vault"), "vault not found on the path; conda-forge has it");
        var vault = new RealVault();
        try
        {
            using var timeout = new CancellationTokenSource(Wait.Bound);
            while (await vault._process.StandardOutput.ReadLineAsync(timeout.Token) is { } line)
            {
                if (line.Contains("Root Token", StringComparison.Ordinal))
                {
                    return vault;
                }
            }

            throw new InvalidOperationException("vault did not start.");
        }
        catch
        {
            await vault.DisposeAsync();
            throw;
        }
    }

    /// <summary>A new mount answers 400 until it is ready.</summary>
    public Task PostAsync(string route, string json) =>
        Wait.UntilAsync(
            async () =>
            {
                using var body = new StringContent(json);
                using var response = await _http.PostAsync($"v1/{route}", body);
                return response.StatusCode != HttpStatusCode.BadRequest
                    && response.EnsureSuccessStatusCode().IsSuccessStatusCode;
            },
            $"Vault accepts {route}"
        );

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
        _http.Dispose();
    }
}
